import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { retry } from './retry.ts';
import { Scope } from './scope.ts';

test.each([
  ['it succeeds', { succeedsAt: 30, attemptsMax: 9, closesAt: 999 }, [0, 10, 30], true],
  [
    'the attempts run out',
    { succeedsAt: 999, attemptsMax: 4, closesAt: 999 },
    [0, 10, 30, 55],
    false,
  ],
  ['the scope closes', { succeedsAt: 999, attemptsMax: 9, closesAt: 20 }, [0, 10], false],
])(
  'work is retried with backoff until %s',
  async (_, { succeedsAt, attemptsMax, closesAt }, expected, outcome) => {
    const clock = new VirtualClock();
    const scope = new Scope(clock);
    const startedAt = clock.now();
    const times: number[] = [];
    clock.after(closesAt, () => void scope.close());
    const retrying = retry(scope, { retryMs: 10, retryMsMax: 25, attemptsMax }, async () => {
      times.push(clock.now() - startedAt);
      return times.at(-1)! >= succeedsAt;
    });
    expect(await clock.finish(retrying)).toBe(outcome);
    expect(times).toEqual(expected);
  },
);
