import { expect, test } from 'vitest';
import { union } from '../../../lib/collections/range-list.ts';
import { recordId } from '../../../lib/ids.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import { member } from '../../../testing/fake-member.ts';
import { DonorSpeeds } from './donor-speeds.ts';
import { findStragglers } from './speculative-execution.ts';

/** A donor with one worker, and the items that it has claimed. Its offer does not show them yet. */
type Donor = readonly [itemSeconds: number | 'overdue', ...items: number[]];

function copiedItems(...donors: Donor[]): number[] {
  const members = donors.map((_, n) => member(n, 1));
  const speeds = new DonorSpeeds();
  const records = donors.flatMap(([seconds, ...items], n) => {
    const owner = members[n]!.peer;
    if (seconds === 'overdue') speeds.onOverdue(owner);
    else speeds.onResult(owner, { items: 1, tookMs: 1_000 * seconds });
    return items.map((item): RecordView => ({
      record: recordId(`${n}${item}`.padStart(64, '0')),
      range: [item, item + 1],
      round: 0,
      lineage: '',
      holders: [],
      state: 'claimed',
      owner,
    }));
  });
  const stragglers = findStragglers({
    records,
    ageMsOf: () => 0,
    undecided: union(records.map(({ range }) => range)),
    members,
    speeds,
  });
  return stragglers.map(([first]) => first);
}

test("each idle worker gets one copy, of the slowest donors' items first", () => {
  expect(copiedItems([20, 0], [60, 1], [40, 2], [5], [10])).toEqual([1, 2]);
});

test('nothing is copied to save little', () => {
  expect(copiedItems([20, 0], [15], [60])).toEqual([]);
  expect(copiedItems([0.9, 0], [0.1])).toEqual([]);
});

test('an item counts at the speed of its fastest copy', () => {
  expect(copiedItems([60, 0], [10, 0], [30, 1], [10])).toEqual([1]);
  expect(copiedItems([60, 0], [30, 0], [10])).toEqual([0]);
});

test('unstarted parts get the idle workers first', () => {
  expect(copiedItems([60, 0], [10, 1, 2], [10])).toEqual([]);
});

test('a donor that seems fast and never claims causes at most three runs of an item', () => {
  expect(copiedItems([20, 0], [20, 0], [20, 0], [0])).toEqual([]);
});

test('a defaulter cannot hold an item by claiming all its copies', () => {
  expect(copiedItems(['overdue', 0, 0, 0], [60])).toEqual([0]);
});
