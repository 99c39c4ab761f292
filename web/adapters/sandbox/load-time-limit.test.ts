import { expect, test } from 'vitest';
import { loadTimeLimitMs } from './load-time-limit.ts';

const file = (role: 'data' | 'package', miB: number) => ({
  role,
  path: role,
  bytes: miB * 2 ** 20,
});

test('the limit grows with code and packages, but not with data', () => {
  expect(loadTimeLimitMs({ code: 'export default () => 1' }, false)).toBe(4_000);
  expect(loadTimeLimitMs({ code: new Uint8Array(2 ** 20) }, false)).toBe(10_000);
  expect(loadTimeLimitMs({ code: '', shared: [file('data', 500)] }, true)).toBe(60_000);
  expect(loadTimeLimitMs({ code: '', shared: [file('package', 25)] }, true)).toBe(210_000);
});

test('the limit for a script doubles with each time-out, up to a minute', () => {
  const limits = [0, 1, 2, 9].map((loadTimeouts) =>
    loadTimeLimitMs({ code: '', loadTimeouts }, false),
  );
  expect(limits).toEqual([4_000, 8_000, 16_000, 60_000]);
});
