import { afterEach, expect, test, vi } from 'vitest';
import { watchNpmShell } from './npm-shell.ts';

afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

/** Whether a command that npm runs as `script` is told that its shell has ended. */
function noticesEnd(script: string | undefined, afterHangup = false): boolean {
  const listeners = new Map<string, () => void>();
  const fake = {
    env: { npm_lifecycle_script: script },
    ppid: 100,
    once: (signal: string, listener: () => void) => listeners.set(signal, listener),
  };
  vi.useFakeTimers();
  vi.stubGlobal('process', fake);
  let hasEnded = false;
  watchNpmShell(() => (hasEnded = true));
  if (afterHangup) listeners.get('SIGHUP')?.();
  fake.ppid = 1;
  vi.advanceTimersByTime(1_000);
  vi.unstubAllGlobals();
  return hasEnded;
}

// How npx quotes the command depends on its version.
test.each(['node web/terminal/lull.mjs start', 'lull', "'lull'", '"lull"', 'lull start --lan'])(
  'a server ends with the shell of the script %s',
  (script) => expect(noticesEnd(script)).toBe(true),
);

test.each([undefined, 'lull start &', 'bash daemon.sh'])(
  'a server outlives the shell of the script %s',
  (script) => expect(noticesEnd(script)).toBe(false),
);

test('a server outlives a hangup', () => expect(noticesEnd('lull', true)).toBe(false));
