import { expect, test } from 'vitest';
import { intervalsIn, withCapacity } from './capacity-history.ts';
import { emptyRosterMemory } from './roster-memory.ts';

const historyOf = (samples: readonly (readonly [seconds: number, cores: number])[]) =>
  samples.reduce(
    (history, [seconds, cores]) =>
      withCapacity(history, { cores, busy: cores / 2 }, seconds * 1_000),
    emptyRosterMemory.capacity,
  );

test('an interval has the mean of its samples, and one without any has no entry', () => {
  const { hour, day } = historyOf([
    [0, 2],
    [10, 4],
    [100, 0],
  ]);
  expect(hour).toEqual([
    { index: 0, samples: 2, cores: 3, busy: 1.5 },
    { index: 5, samples: 1, cores: 0, busy: 0 },
  ]);
  expect(day).toEqual([{ index: 0, samples: 3, cores: 2, busy: 1 }]);
});

test('intervals leave their span with time, and when the clock is set back', () => {
  const history = historyOf([
    [0, 1],
    [7_200, 2],
  ]);
  expect([history.hour.length, history.day.length]).toEqual([1, 2]);
  expect(intervalsIn(history, 'day', 1_000)).toHaveLength(1);
});
