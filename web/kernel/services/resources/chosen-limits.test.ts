import { expect, test } from 'vitest';
import { identityId } from '../../../lib/ids.ts';
import { followMax, neverMax } from '../../../protocol/contracts/resources.ts';
import { mergeChosenLimits } from './chosen-limits.ts';

const id = (n: number) => identityId(n.toString(16).padStart(64, '0'));
const ids = (from: number, until: number) =>
  Array.from({ length: until - from }, (_, i) => id(from + i));
const schedule = [{ days: [6], from: 0, until: 0 }];

test('merging one limit preserves the others', () => {
  const before = { schedule, cores: 1, storageMiB: 128, never: [id(1)] };
  expect(mergeChosenLimits(before, { cores: 3 })).toEqual({ ...before, cores: 3 });
  expect(mergeChosenLimits({ schedule, cores: 1 }, { cores: undefined, onBattery: true })).toEqual({
    schedule,
    cores: 1,
    onBattery: true,
  });
});

test('joins the follow and never lists, and retains the newest entries on overflow', () => {
  expect(
    mergeChosenLimits({ never: [id(1), id(2)] }, { never: [id(3), id(1)], follow: [id(4)] }),
  ).toEqual({
    never: [id(2), id(3), id(1)],
    follow: [id(4)],
  });
  const full = { never: ids(0, neverMax), follow: ids(0, followMax) };
  expect(mergeChosenLimits(full, { never: [id(9_999)], follow: [id(9_998)] })).toEqual({
    never: [...ids(1, neverMax), id(9_999)],
    follow: [...ids(1, followMax), id(9_998)],
  });
});

test('merging is idempotent, and ignores invalid stored values', () => {
  const since = { cores: 2, never: [id(3)] };
  const once = mergeChosenLimits({ never: [id(1)], schedule }, since);
  expect(mergeChosenLimits(once, since)).toEqual(once);
  for (const broken of [undefined, null, 'text', { cores: 'many' }]) {
    expect(mergeChosenLimits(broken, since)).toEqual(since);
    expect(mergeChosenLimits(since, broken)).toEqual(since);
  }
});
