import { expect, test } from 'vitest';
import { recordId, type PeerId, type StoreId } from '../../../lib/ids.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import { RecordDeadlines, runPatience } from './record-deadlines.ts';

const dueMs = 60_000;
let records = 0;

const partOf = (owner: string, item: number, run?: RecordView['run']): RecordView => ({
  record: recordId(String(records++).padStart(64, '0')),
  range: [item, item + 1],
  round: 0,
  lineage: 'a.1',
  holders: ['store' as StoreId],
  state: 'claimed',
  owner: owner as PeerId,
  run,
});

/** A steward of a job of `items`, with a worker on each of `donors`. It returns the live records. */
function stewardOf(items: number, donors: string[]) {
  const deadlines = new RecordDeadlines();
  const offer = { sandbox: { workersAllowed: 1, claimed: 0 } };
  const members = donors.map((peer) => ({ peer, status: 'alive', offer }) as Member);
  return (now: number, views: RecordView[]) =>
    deadlines.check({
      now,
      records: views,
      undecided: [[0, items]],
      members,
      workers: donors.length,
      overdueAfterMs: () => dueMs,
    }).live;
}

test.each(['running', 'paused'] as const)(
  'a %s run gets more time than a bare claim, but not for ever',
  (run) => {
    const liveAt = stewardOf(100, ['ann', 'bob']);
    const views = [partOf('ann', 0, run), partOf('bob', 1)];
    expect(liveAt(0, views)).toEqual(views);
    expect(liveAt(runPatience * dueMs, views)).toEqual([views[0]]);
    expect(liveAt(runPatience * dueMs + 1, views)).toEqual([]);
  },
);

test('each worker without work gets one paused item', () => {
  const views = [partOf('ann', 0, 'paused'), partOf('bob', 1, 'paused'), partOf('cy', 2)];
  expect(stewardOf(3, ['cy'])(0, views)).toEqual(views);
  expect(stewardOf(3, ['cy', 'dee'])(0, views)).toEqual(views.slice(1));
  expect(stewardOf(4, ['cy', 'dee'])(0, views)).toEqual(views);
});

test('an item that is paused on two donors is copied once', () => {
  const views = [partOf('ann', 0, 'paused'), partOf('bob', 0, 'paused'), partOf('cy', 1, 'paused')];
  expect(stewardOf(2, ['dee'])(0, views)).toEqual([views[2]]);
});

test('copies of an item that is long everywhere become rarer', () => {
  const liveAt = stewardOf(1, ['ann', 'bob', 'cy']);
  const views = [partOf('ann', 0, 'running'), partOf('bob', 0, 'running')];
  liveAt(0, views);
  expect(liveAt(4 * dueMs, views)).toEqual(views);
  expect(liveAt(4 * dueMs + 1, views)).toEqual([]);
});

test('renaming a run without a record gains no time', () => {
  const liveAt = stewardOf(1, ['bob']);
  const renamed = () => [{ ...partOf('ann', 0, 'running'), holders: [] }];
  expect(liveAt(0, renamed())).toHaveLength(1);
  expect(liveAt(dueMs + 1, renamed())).toEqual([]);
});
