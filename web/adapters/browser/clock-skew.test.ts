import { expect, it } from 'vitest';
import { clockSkewOf, correctedWallClock } from './clock-skew.ts';

const [now, day] = [1_800_000_000_000, 86_400_000];

it.each([
  ['a correct clock', 0, 0, 0, 0],
  ['a clock that is a few minutes off', 600_000, 0, 0, 0],
  ['a wrong clock', 20 * day, 0, 0, 20 * day],
  ['a wrong clock with no other tabs', -20 * day, 0, null, -20 * day],
  ['a correct clock and a wrong server', 0, 5 * day, 0, 0],
  ['a correct clock and lying tabs', 0, 0, 5 * day, 0],
  ['an unknown skew, because the server and the other tabs disagree', 20 * day, 0, 5 * day, 0],
])('%s', (_name, here, server, others, ahead) => {
  expect(
    clockSkewOf(now + here, {
      server: now + server,
      others: others === null ? null : now + others,
    }),
  ).toBe(ahead);
});

it('follows the system clock again once it has been corrected', () => {
  let [wall, passed] = [now + 20 * day, 50];
  const right = correctedWallClock(
    20 * day,
    () => wall,
    () => passed,
  );
  expect(right()).toBe(now);
  [wall, passed] = [wall + 1_000, passed + 1_000];
  expect(right()).toBe(now + 1_000);
  wall -= 20 * day;
  expect(right()).toBe(now + 1_000);
});
