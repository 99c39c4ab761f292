import { expect, test } from 'vitest';
import type { IdentityId } from '../../../../lib/ids.ts';
import { itemsAllowed } from './speed-limit.ts';

/** Each donor has computed four items of this duration, or none. The first one asks. */
function allowed(...itemMs: (number | null)[]): number {
  const donors = itemMs.map((_, n) => `donor ${n}` as IdentityId);
  const tallies = donors.flatMap((identity, n) =>
    itemMs[n] === null
      ? []
      : [{ identity, succeeded: 4, failed: 0, overruled: 0, tookMs: 4 * itemMs[n]! }],
  );
  const [self, ...running] = donors;
  return itemsAllowed({ self: self!, running, tallies, items: 300, itemMsMax: 60_000 });
}

test('a donor that is a hundred times faster than most others gets only its share', () => {
  expect(allowed(5, 500, 5_000)).toBe(96);
  expect(allowed(5, null, null)).toBe(96);
  expect(allowed(5, 5, 500, 500, 500)).toBe(56);
});

test.each([
  ['is only fifty times faster', [10, 500, 500]],
  ['has one other donor beside it', [5, 5_000]],
  ['is confirmed by half of the donors', [5, 20, 5_000, 5_000]],
  ['has no result yet', [null, 5_000, 5_000]],
  ['takes too long for anybody to be that much slower', [1_000, null, null]],
  ['differs only in noise', [0.001, 0.5, 0.5]],
])('a donor has no limit if it %s', (_, itemMs) => {
  expect(allowed(...itemMs)).toBe(Infinity);
});
