import { expect, it } from 'vitest';
import { success, unwrap } from '../../../../lib/outcome.ts';
import { memoryStorage } from '../../../../platform/memory-storage.ts';
import { hexNumber, someActor, someIdentity } from '../../../testing/fake-jobs.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { LogQuota } from './log-quota.ts';
import { LogStore } from './log-store.ts';

const MiB = 1024 * 1024;
const quotaOf = (limit: { bytes: number }) => {
  const ask = async (_operation: unknown, body: { wantedBytes: number }) =>
    success({ body: { grantedBytes: Math.min(body.wantedBytes, limit.bytes) } });
  return new LogQuota({ ask } as never, new VirtualClock());
};

it('restores the vote and entries of a truncated, compacted log, and frees the rest', async () => {
  const storage = memoryStorage(seededRandom('logs'));
  const member = someActor(someIdentity(1));
  const label = { app: hexNumber(1), origin: 1, member, history: 1, expires: 1 };
  const reload = async () => {
    const store = new LogStore(storage, 'scope', quotaOf({ bytes: 0 }));
    unwrap(await store.open());
    return { store, log: unwrap(await store.read(label)) };
  };
  const write = async (index: number, after: number, terms: number[]) => {
    const snapshot = { index, term: 1, members: [member], state: null };
    const entries = terms.map((term) => ({ term, body: null }));
    const state = { term: 3, votedFor: member, joining: true, snapshot, after, entries };
    const { store } = await reload();
    unwrap(await store.write(label, state, () => ({ table: 'meta', key: 'app', value: 1 })));
  };
  await write(0, 0, [1, 1, 1, 1, 1]);
  await write(0, 2, [2, 3]);
  await write(2, 4, []);
  const { store, log } = await reload();
  expect(log).toMatchObject({
    term: 3,
    votedFor: member,
    joining: true,
    last: { index: 4, term: 3 },
  });
  expect(log!.entries.map(({ term }) => term)).toEqual([2, 3]);
  const rows = unwrap(await storage.entries('meta', 'raft/scope/entry/'));
  expect(rows).toHaveLength(2);
  expect(store.logsOf(label.app)[0]!.bytes).toBe(2 * (rows[0]![1] as Uint8Array).length);
  await store.discard(label);
  expect([store.usedBytes, unwrap(await storage.keys('meta', ''))]).toEqual([0, ['app']]);
});

it('exceeds the storage limit only for entries that block a commit, and by a bounded amount', async () => {
  const limit = { bytes: 4 * MiB };
  const quota = quotaOf(limit);
  for (const used of [4 * MiB, 8 * MiB]) {
    // The second pass shows that raising the limit also restores the overdraft.
    limit.bytes = used;
    expect([await quota.admit(used - 2 * MiB, MiB, false), quota.isFull]).toEqual([true, false]);
    expect([await quota.admit(used - MiB, MiB, false), quota.isFull]).toEqual([true, true]);
    expect(await quota.admit(used, 1, false)).toBe(false);
    expect(await quota.admit(used, MiB, true)).toBe(true);
    expect(await quota.admit(used + MiB, 1, true)).toBe(false);
  }
});
