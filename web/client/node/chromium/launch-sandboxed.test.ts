import { expect, test } from 'vitest';
import { launchSandboxed } from './launch-sandboxed.ts';

/** `failure` is the error of a launch with the sandbox on. Resolves with whether the sandbox is on. */
const start = ({ isRoot = false, optedOut = false, failure = '', runsOthersCode = true }) =>
  launchSandboxed(
    (on) => (on && failure !== '' ? Promise.reject(new Error(failure)) : Promise.resolve(on)),
    runsOthersCode,
    { isRoot, optedOut },
  );

test.each([false, true])("the sandbox is on, with others' code: %s", async (runsOthersCode) => {
  expect(await start({ runsOthersCode })).toBe(true);
});

test.each([
  [{ isRoot: true }, 'ordinary user'],
  [{ failure: 'Chromium sandboxing failed!' }, 'user namespaces'],
  [
    { failure: 'The SUID sandbox helper binary was found, but is not configured correctly.' },
    'user namespaces',
  ],
  [{ failure: 'Failed to move to new namespace: PID namespaces supported' }, 'user namespaces'],
])("with %o others' code runs only if the user opts out", async (host, remedy) => {
  await expect(start(host)).rejects.toThrow(remedy);
  expect(await start({ ...host, optedOut: true })).toBe(false);
  expect(await start({ ...host, runsOthersCode: false })).toBe(false);
});

test('an unrelated launch failure does not turn the sandbox off', async () => {
  const failure = 'Timeout exceeded: --user-data-dir=sandbox';
  await expect(start({ failure, runsOthersCode: false })).rejects.toThrow('Timeout');
});
