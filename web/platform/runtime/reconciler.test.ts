import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { Reconciler, type RetryPolicy } from './reconciler.ts';
import { Scope } from './scope.ts';

function setUp(policy: Partial<RetryPolicy> = {}) {
  const clock = new VirtualClock();
  const scope = new Scope(clock);
  const reconciler = new Reconciler<string>(scope, {
    retryMs: 10,
    retryMsMax: 30,
    repeatMs: Infinity,
    ...policy,
  });
  const began = clock.now();
  /** Asks for `key` every millisecond, and returns when the work was started. */
  const poll = (key: string, work: (attempts: number) => Promise<boolean>, delayMs?: number) => {
    const times: number[] = [];
    const run = () => work(times.push(clock.now() - began));
    scope.every(1, () => void reconciler.attempt(key, run, delayMs));
    return times;
  };
  return { clock, scope, reconciler, poll };
}

test('backs off for each key separately, up to the limit, until it succeeds', async () => {
  const { clock, poll } = setUp();
  const failing = poll('a', async (attempts) => attempts === 5);
  const delayed = poll('b', async () => true, 25);
  await clock.advance(1_000);
  expect([failing, delayed]).toEqual([[1, 11, 31, 61, 91], [26]]);
});

test('repeats after a success, which resets the backoff', async () => {
  const { clock, poll } = setUp({ repeatMs: 100 });
  const times = poll('a', async (attempts) => attempts === 3);
  await clock.advance(150);
  expect(times).toEqual([1, 11, 31, 131, 141]);
});

test('runs one attempt for a key at a time, and pauses from its end', async () => {
  const { clock, scope, poll } = setUp();
  const times = poll('a', () => scope.sleep(50).then(() => false));
  await clock.advance(100);
  expect(times).toEqual([1, 61]);
});

test('starts afresh with a key that was dropped or evicted, and does nothing once closed', async () => {
  const { scope, reconciler } = setUp({ keysMax: 2 });
  let done = '';
  const attempt = async (keys: string) => {
    for (const key of keys) await reconciler.attempt(key, async () => (done += key) !== '');
  };
  await attempt('abab');
  reconciler.retainOnly((key) => key === 'a');
  await attempt('abca');
  await scope.close();
  await attempt('d');
  expect(done).toBe('abbca');
});
