import { expect, it } from 'vitest';
import { defaultHours, parseTimeOfDay, formatTimeOfDay, withDay } from './schedule-editing.ts';

it('formats and parses times of day', () => {
  for (const minute of [0, 59, 60, 605, 1439])
    expect(parseTimeOfDay(formatTimeOfDay(minute))).toBe(minute);
  expect(formatTimeOfDay(1440)).toBe('00:00');
  expect(parseTimeOfDay('')).toBeUndefined();
});

it('the last day cannot be removed', () => {
  expect(withDay({ ...defaultHours, days: [1, 3] }, 3, false)?.days).toEqual([1]);
  expect(withDay({ ...defaultHours, days: [1] }, 1, false)).toBeUndefined();
  expect(withDay({ ...defaultHours, days: [3] }, 1, true)?.days).toEqual([1, 3]);
});
