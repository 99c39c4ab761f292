import { expect, onTestFinished, test, vi } from 'vitest';
import { sandboxedLauncher } from './launch-sandboxed.ts';

/**
 * `failure` is the error of a launch with the sandbox on. `start` resolves with whether the sandbox
 * is on.
 */
function setUp({ isRoot = false, optedOut = false, failure = '' }) {
  const warn = vi.fn<(message: string) => void>();
  const launcher = sandboxedLauncher({ isRoot, optedOut, warn });
  return {
    warn,
    start: () =>
      launcher((on) =>
        on && failure !== '' ? Promise.reject(new Error(failure)) : Promise.resolve(on),
      ),
  };
}

test.each([false, true])(
  'the sandbox is on unless the user opts out (%s), without a warning',
  async (optedOut) => {
    const { start, warn } = setUp({ optedOut });
    expect(await start()).toBe(!optedOut);
    expect(warn).not.toHaveBeenCalled();
  },
);

test.each([
  [{ isRoot: true }, 'ordinary user'],
  [{ failure: 'Chromium sandboxing failed!' }, 'user namespaces'],
  [
    { failure: 'The SUID sandbox helper binary was found, but is not configured correctly.' },
    'user namespaces',
  ],
  [{ failure: 'Failed to move to new namespace: PID namespaces supported' }, 'user namespaces'],
])('with %o browsers start without the sandbox, after one warning', async (host, remedy) => {
  const { start, warn } = setUp(host);
  expect([...(await Promise.all([start(), start()])), await start()]).toEqual([
    false,
    false,
    false,
  ]);
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining(remedy));
});

test('LULL_NO_SANDBOX=1 opts out', async () => {
  vi.stubEnv('LULL_NO_SANDBOX', '1');
  const warn = vi.spyOn(console, 'error');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    warn.mockRestore();
  });
  // The query loads a new copy of the module, which reads the variable.
  const copy = './launch-sandboxed.ts?opted-out';
  const { launchSandboxed } = (await import(copy)) as {
    launchSandboxed: ReturnType<typeof sandboxedLauncher>;
  };
  expect(await launchSandboxed(async (on) => on)).toBe(false);
  expect(warn).not.toHaveBeenCalled();
});

test('an unrelated launch failure does not turn the sandbox off', async () => {
  await expect(
    setUp({ failure: 'Timeout exceeded: --user-data-dir=sandbox' }).start(),
  ).rejects.toThrow('Timeout');
});
