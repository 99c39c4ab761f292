import { expect, test } from 'vitest';
import { formatDurationLong } from './format-duration.ts';

test.each([
  [1, '1 millisecond'],
  [1_000, '1 second'],
  [90_000, '1.5 minutes'],
  [3_600_000, '1 hour'],
  [100 * 86_400_000, '100 days'],
])('formats %d ms as %s', (ms, words) => {
  expect(formatDurationLong(ms)).toBe(words);
});
