import { expect, test, vi } from 'vitest';
import { identityId, type IdentityId } from '../../../lib/ids.ts';
import { statementRetentionMs } from '../../../protocol/limits.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { StatementStore } from './statement-store.ts';

vi.mock('../../../protocol/limits.ts', async (original) => ({
  ...(await original<object>()),
  statementsMax: 10,
  statementsBytesMax: 10_000,
}));

const idOf = (n: number) => identityId(String(n).padStart(64, '0'));
const [self, modest, greedy] = [idOf(1), idOf(2), idOf(3)];

async function openStore() {
  const time = { wall: 0, trusted: 0 };
  const storage = memoryStorage(seededRandom('store'), { durable: true });
  const clock = { wall: () => time.wall, now: () => 0, after: () => () => undefined };
  const context = {
    platform: { storage, clock, report: () => undefined },
    self: { identity: self },
    expiryClock: { time: () => time.trusted },
  };
  const open = () => StatementStore.open(context, () => undefined);
  const store = await open();
  let count = 0;
  const put = (submitter: IdentityId, name = '', unwitnessed?: true) =>
    store.put({
      statement: { id: idOf(++count), name, submitter, lines: [], pending: 0 },
      events: 1,
      unwitnessed,
    });
  const onDisk = async () => (await open()).list().map(({ entry }) => entry.statement.submitter);
  return { time, put, onDisk };
}

test.each([
  { flood: 'many jobs', by: () => greedy, name: '', unwitnessed: undefined, max: 10 },
  {
    flood: 'large statements',
    by: () => greedy,
    name: 'x'.repeat(4_000),
    unwitnessed: undefined,
    max: 5,
  },
  {
    flood: 'invented jobs by many identities',
    by: idOf,
    name: '',
    unwitnessed: true as const,
    max: 10,
  },
])('a flood of $flood displaces only itself', async ({ by, name, unwitnessed, max }) => {
  const { put, onDisk } = await openStore();
  for (const submitter of [self, modest, modest]) await put(submitter);
  for (let n = 10; n < 50; n++) await put(by(n), name, unwitnessed);
  const kept = await onDisk();
  expect(kept.slice(0, 3)).toEqual([self, modest, modest]);
  expect(kept.length).toBeLessThanOrEqual(max);
});

test('statements expire, but not by a date that may be wrong', async () => {
  const { time, put, onDisk } = await openStore();
  await put(self);
  time.wall = statementRetentionMs + 1;
  await put(modest);
  expect(await onDisk()).toEqual([self, modest]);
  time.trusted = time.wall;
  await put(modest);
  expect(await onDisk()).toEqual([modest, modest]);
});
