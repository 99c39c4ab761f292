// What becomes of finished jobs: archived, loaded on demand, deleted, or evicted by a quota.
import { expect, test, vi } from 'vitest';
import { soakTest } from '../../../../e2e/harness/soak-test.ts';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { RetentionRecord } from '../../../protocol/objects/retention-record.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { settleUsage } from '../status/usage.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';
import type { Job } from '../../api/types.ts';

vi.mock('../../../protocol/limits.ts', async (original) => ({
  ...(await original<object>()),
  jobsPerIdentityMax: 5,
  recentJobsMax: 1,
}));

async function openSite(size = 8) {
  const net = await TestNetwork.open('history', { groups: 0, size, script: tripleIn(10) });
  const user = await net.join('user', false);
  const donor = await net.join('donor', true);
  await net.clock.advance(3_000);
  return { net, user, donor };
}

/** Nobody reads their results, so they are not evictable. */
async function finish(net: TestNetwork, tab: Tab, count: number): Promise<Job[]> {
  const jobs: Job[] = [];
  while (jobs.length < count) {
    jobs.push(await net.map(2, {}, tab));
    await net.settle(jobs.at(-1)!.done);
  }
  return jobs;
}

const idsOf = (jobs: readonly { id: string }[]) => jobs.map(({ id }) => id).toSorted();
const heldBy = async ({ kernel }: Tab) =>
  idsOf(unwrap(await kernel.bus.ask(ledgerContract.listJobStates, {})).body.jobs);
const loadedBy = async ({ kernel }: Tab) =>
  idsOf(unwrap(await kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs);

async function release(
  net: TestNetwork,
  { kernel: { bus } }: Tab,
  { id }: Job,
  change: Partial<Pick<RetentionRecord, 'state' | 'evictableAt' | 'received'>>,
) {
  const job = jobId(id);
  const listed = unwrap(await net.settle(bus.ask(ledgerContract.listJobs, { job })));
  const { nonce: subject, expires } = listed.body.jobs[0]!.manifest;
  unwrap(
    await net.settle(
      bus.ask(blocksContract.updateRetentionRecord, { subject, job, expires, ...change }),
    ),
  );
}

/** Like a new run of the command line: the same identity, without a disk. */
async function restartFresh(net: TestNetwork, tab: Tab): Promise<Tab> {
  await net.kill([tab]);
  const fresh = await net.join(tab.name, false, {
    storage: () => memoryStorage(seededRandom('fresh')),
  });
  await net.clock.advance(30_000);
  return fresh;
}

test('finished jobs leave memory, stay out of it after a reload, and can run again', async () => {
  const { net, user, donor } = await openSite();
  const jobs = await finish(net, user, 4);
  await net.clock.advance(60_000);
  expect(await loadedBy(donor)).toHaveLength(1);
  expect(await loadedBy(user)).toHaveLength(1);
  expect(idsOf(user.lull.jobs())).toEqual(idsOf(jobs));

  await net.kill([donor]);
  const reloaded = await net.join('donor', true);
  expect(await loadedBy(reloaded)).toHaveLength(1);
  expect(await heldBy(reloaded)).toEqual(idsOf(jobs));
  await net.settle(jobs[0]!.retry([1]));
  await net.eventually(() => reloaded.started.includes(1));
  expect(await net.settle(jobs[0]!.values())).toEqual(tripled(2));
});

test('a visitor and a fresh process get finished jobs only on demand', async () => {
  const { net, user } = await openSite();
  const jobs = await finish(net, user, 3);
  const open = await net.map(1, { open: true });
  const visitor = await net.join('visitor', false);
  const fresh = await restartFresh(net, user);
  await net.clock.advance(60_000);
  expect(await heldBy(visitor)).toEqual([open.id]);
  expect(await heldBy(fresh)).toEqual([open.id]);

  expect(idsOf(await net.settle(fresh.lull.findJobs()))).toEqual(idsOf([...jobs, open]));
  const found = await net.settle(visitor.lull.find(jobs[0]!.id));
  expect(await net.settle(found.values())).toEqual(tripled(2));
  expect((await net.settle(visitor.lull.usage())).total.calls).toBe(7);
});

test('archived jobs pass from donor to donor, and are found from another group', async () => {
  const { net, user, donor } = await openSite(2);
  const jobs = await finish(net, user, 3);
  await net.kill([user]);
  await net.clock.advance(60_000);
  const heir = await net.join('heir', true);
  await net.clock.advance(120_000);
  await net.kill([donor]);
  await net.clock.advance(20_000);
  await net.join('visitor', false);
  const far = await restartFresh(net, user);
  expect(far.kernel.self.group()).not.toBe(heir.kernel.self.group());
  const found = await net.settle(far.lull.findJobs());
  expect(idsOf(found)).toEqual(idsOf(jobs));
  for (const job of found) expect(await net.settle(job.values())).toEqual(tripled(2));
});

test('a submitter hands its finished jobs to a donor that lacks them', async () => {
  const { net, user, donor } = await openSite();
  const jobs = await finish(net, user, 3);
  await net.clock.advance(60_000);
  await net.kill([donor]);
  const next = await net.join('next', true);
  await net.clock.advance(60_000);
  expect(await heldBy(next)).toEqual(idsOf(jobs));
});

test('no stale tab brings a deleted job back, and its donor keeps the credit', async () => {
  const { net, user, donor } = await openSite();
  const visitor = await net.join('visitor', false);
  const [job] = await finish(net, user, 1);
  expect(await heldBy(visitor)).toEqual([job!.id]);
  await net.kill([visitor]);
  await release(net, user, job!, { state: 'deleted' });
  // After a reload, only the retention record remains.
  await net.kill([user, donor]);
  const reloaded = await net.join('donor', true);
  const stale = await net.join('visitor', false);
  await net.clock.advance(60_000);
  expect([await heldBy(reloaded), await heldBy(stale)]).toEqual([[], []]);
  await expect(net.settle(stale.lull.find(job!.id))).rejects.toThrow('was deleted');
  expect((await net.settle(reloaded.lull.usage())).total).toMatchObject({ calls: 2, unmetered: 0 });
});

soakTest('donors in other groups keep their credit for a job that is deleted at once', async () => {
  const net = await TestNetwork.open('credit', { groups: 2, size: 2 });
  const [user, , far] = net.tabs as [Tab, Tab, Tab];
  const job = await net.map(150);
  await net.settle(job.done);
  await net.settle(settleUsage(user.kernel.bus, job.id));
  await release(net, user, job, { state: 'deleted' });
  await net.clock.advance(30_000);
  expect(far.started).not.toEqual([]);
  expect(await heldBy(far)).toEqual([]);
  expect((await net.settle(far.lull.usage())).total).toMatchObject({ calls: 150, unmetered: 0 });
});

test('the oldest evictable jobs make room, and a stale donor does not bring them back', async () => {
  const { net, user, donor } = await openSite();
  const absent = await net.join('absent', true);
  const [unread, ...read] = await finish(net, user, 5);
  for (const job of read) await release(net, user, job, { evictableAt: net.clock.wall() });
  await net.kill([absent]);
  const fresh = await restartFresh(net, user);
  await net.settle(fresh.lull.findJobs());
  const added = await finish(net, fresh, 2);
  await net.kill([donor]);
  const reloaded = await net.join('donor', true);
  const stale = await net.join('absent', true);
  await net.clock.advance(60_000);
  for (const tab of [fresh, reloaded, stale])
    expect(await heldBy(tab)).toEqual(idsOf([unread!, ...read.slice(2), ...added]));
  await expect(net.settle(fresh.lull.find(read[0]!.id))).rejects.toThrow('to make room');
  expect((await net.settle(reloaded.lull.usage())).total.calls).toBe(14);
});

test('a job that the donors refuse is an error with the remedy, and leaves nothing', async () => {
  const { net, user, donor } = await openSite();
  const jobs = await finish(net, user, 5);
  const other = await net.join('other', false);
  const fresh = await restartFresh(net, user);
  await expect(net.map(2, {}, fresh)).rejects.toThrow('lull delete');
  await net.clock.advance(5_000);
  expect([await heldBy(fresh), await heldBy(other), await heldBy(donor)]).toEqual([
    [],
    [],
    idsOf(jobs),
  ]);
  await finish(net, other, 1);

  await release(net, fresh, await net.settle(fresh.lull.find(jobs[0]!.id)), { state: 'deleted' });
  const cancelled = await net.map(1, { open: true }, fresh);
  await net.settle(cancelled.cancel());
  await finish(net, fresh, 1);
  expect(await heldBy(donor)).not.toContain(cancelled.id);
});

test('backups are not told of released objects', async () => {
  const { net, user, donor } = await openSite();
  const job = await net.map(0, { inputs: { items: [1, 2] } });
  await net.settle(job.done);
  const named = async () =>
    unwrap(
      await donor.kernel.bus.ask(ledgerContract.listObjects, {
        job: jobId(job.id),
        resultsFrom: 0,
      }),
    ).body;
  const { inputs, results } = await named();
  expect([inputs.length, results.length > 0]).toEqual([2, true]);
  await release(net, user, job, { received: [[0, 2]] });
  expect(await named()).toMatchObject({ inputs: inputs.slice(0, 1), results: [] });
});
