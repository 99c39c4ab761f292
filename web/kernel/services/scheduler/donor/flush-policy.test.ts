import { expect, test } from 'vitest';
import { member } from '../../../testing/fake-member.ts';
import { ItemTimes } from '../load/item-times.ts';
import { isFlushDue } from './flush-policy.ts';

const [donor, other] = [member(1, 0).peer, member(2, 0).peer];

/**
 * Returns the time at which a run of items of `itemMs` first commits, if others take 300 ms and its
 * donor took `ownMs`.
 */
function firstFlushMs(itemMs: number, ownMs: number): number {
  const times = new ItemTimes();
  times.onResult(donor, { items: 1, tookMs: ownMs });
  for (let n = 0; n < 3; n++) times.onResult(other, { items: 1, tookMs: 300 });
  let items = 1;
  while (!isFlushDue({ items, tookMs: items * itemMs }, donor, times)) items++;
  return items * itemMs;
}

test.each([
  ['at the usual speed commits after half a minute', 300, 300, 30_000],
  ['at half the usual speed does too', 600, 300, 30_000],
  ['on a donor that is always slow commits every few seconds', 1_000, 1_000, 4_000],
  ['on a fast donor that has slowed down does too', 400, 100, 4_000],
])('a run %s', (_name, itemMs, ownMs, flushMs) => {
  expect(firstFlushMs(itemMs, ownMs)).toBe(flushMs);
});
