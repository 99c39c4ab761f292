import { expect, test } from 'vitest';
import type { SandboxEvent } from '../../protocol/sandbox/sandbox-types.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { Watchdog, type SandboxState } from './watchdog.ts';

/** Watches a sandbox that makes no progress. An item may take 5 s, and loading 8 s. */
async function failureOf(state: SandboxState, { responds = true, careful = false } = {}) {
  const clock = new VirtualClock();
  const startedAt = clock.now();
  const elapsedMs = () => clock.now() - startedAt;
  let failure: (SandboxEvent & { afterMs: number }) | undefined;
  const watchdog: Watchdog = new Watchdog(clock, 5_000, 8_000, {
    state: () => state,
    nextItem: () => 7,
    ping(n) {
      if (responds) clock.after(0, () => watchdog.onPong(n, elapsedMs()));
    },
    fail(event) {
      failure = { ...event, afterMs: elapsedMs() };
      watchdog.stop();
    },
  });
  watchdog.start(careful);
  await clock.advance(60_000);
  return failure;
}

test('an item is killed right after its time limit and grace period', async () => {
  expect(await failureOf('running')).toMatchObject({
    cause: 'item-time',
    index: 7,
    afterMs: 5_270,
  });
});

test('code that does not finish loading times out', async () => {
  expect(await failureOf('loading')).toMatchObject({ timedOut: true, afterMs: 8_000 });
});

test.each([
  { careful: false, afterMs: 2_000 },
  { careful: true, afterMs: 3_500 },
])(
  'a silent sandbox is dead after $afterMs ms (careful: $careful)',
  async ({ careful, afterMs }) => {
    expect(await failureOf('running', { responds: false, careful })).toMatchObject({
      cause: 'unresponsive',
      afterMs,
    });
  },
);

test('an idle sandbox need not respond', async () => {
  expect(await failureOf('ready', { responds: false })).toBeUndefined();
});
