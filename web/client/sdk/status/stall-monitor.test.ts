import { expect, test } from 'vitest';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import { failure, unwrap } from '../../../lib/outcome.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';

test('with full stores a job waits, says why, stops computing, and finishes once there is capacity', async () => {
  let runs = 0;
  const script = (index: number) => {
    runs++;
    return { ms: 1_000, value: String(index).padEnd(50_000) };
  };
  const group = new TestGroup({ seed: 'full stores', script });
  const tabs = [await group.start('submitter'), await group.start('a'), await group.start('b')];
  const limit = async (storageMiB: number) => {
    for (const { kernel } of tabs)
      unwrap(await group.clock.finish(kernel.bus.ask(resourcesContract.setLimits, { storageMiB })));
  };
  for (const tab of tabs.slice(1)) await group.donate(tab);
  await limit(1);
  await group.joined(tabs, 2);
  const items = 80;
  const job = await group.clock.finish(
    lullOf(group, tabs[0]!).submit({
      name: 'job',
      code: 'export default (n) => n',
      inputs: { range: [0, items] },
    }),
  );
  await group.clock.until(() => isWaitingFor(job, 'no-storage'), 120_000, 'the reason');
  const runsBefore = runs;
  await group.clock.advance(200_000);
  expect([job.state, isWaitingFor(job, 'no-storage'), runs]).toEqual(['running', true, runsBefore]);
  await limit(100);
  await group.clock.finish(job.done, 120_000);
  expect([job.state, job.reason]).toEqual(['done', '']);
  // The steward considers the waiting parts lost, so they may be repeated once.
  expect(runs).toBeLessThan(items * 1.25);
});

test('a job says that it waits for a donor whose own disk is full, although a store has room', async () => {
  const net = await TestNetwork.open('full disk', { groups: 0, size: 24, script: tripleIn(500) });
  let isFull = false;
  await net.join('store', false, { profileRole: 'store' });
  await net.join('donor', true, {
    storage: (disk) => ({
      ...disk,
      write: async (...args) => (isFull ? failure('storage', 'It is full.') : disk.write(...args)),
    }),
  });
  const job = await net.map(30);
  await net.eventually(() => job.progress.committed > 0);
  isFull = true;
  await net.eventually(() => isWaitingFor(job, 'no-storage'), 30_000);
  isFull = false;
  expect(await net.settle(job.values())).toEqual(tripled(30));
});

test('full stores of another group are reported to the submitter', async () => {
  const script = (index: number) => ({ ms: 1_000, value: String(index).padEnd(100_000) });
  const net = await TestNetwork.open('full elsewhere', { groups: 2, size: 2, viewers: 2, script });
  await net.setLimits(net.tabs, { storageMiB: 1 });
  const job = await net.map(40);
  await net.eventually(() => isWaitingFor(job, 'no-storage'));
  await net.setLimits(net.tabs, { storageMiB: 100 });
  expect((await net.settle(job.values())).map(Number)).toEqual([...Array(40).keys()]);
  expect(job.reason).toBe('');
});

test('a checked job says that no group has enough donors', async () => {
  const net = await TestNetwork.open('small groups', {
    groups: 3,
    size: 2,
    viewers: 2,
    script: tripleIn(100),
  });
  const job = await net.map(10, { redundancy: 3 });
  await net.eventually(() => job.reason !== '', 30_000);
  expect(job.reason).toBe(
    'Waiting for more donors: 3 in one group must agree on each result, and no group has more than 2. To accept unchecked results, submit the job with redundancy: 1.',
  );
});

test('a job says why the donors of another group refuse it', async () => {
  const net = await TestNetwork.open('refused elsewhere', {
    groups: 2,
    size: 2,
    viewers: 2,
    script: tripleIn(100),
  });
  await net.setLimits(net.tabs, { memoryMiB: 256 });
  const job = await net.map(10, { limits: { memoryMiB: 1_024 } });
  await net.eventually(() => job.reason !== '', 30_000);
  for (let n = 0; n < 12; n++, await net.clock.advance(10_000))
    expect(job.reason).toBe(
      'No donor is running the job. Donors report: not enough memory. The job needs at least 1024 MiB, and they allow at most 256 MiB.',
    );
});

test('a job without donors says so until one joins', async () => {
  const net = await TestNetwork.open('nobody', {
    groups: 2,
    size: 2,
    viewers: 4,
    script: tripleIn(100),
  });
  const job = await net.map(10);
  await net.eventually(() => job.reason !== '', 30_000);
  expect(job.reason).toBe('Waiting for a donor to join.');
  await net.donate(net.tabs[3]!);
  expect(await net.settle(job.values())).toEqual(tripled(10));
  expect(job.reason).toBe('');
});

test('long items in another group do not count as a stall', async () => {
  const net = await TestNetwork.open('long elsewhere', {
    groups: 2,
    size: 2,
    viewers: 2,
    script: tripleIn(90_000),
  });
  const job = await net.map(2, { limits: { itemMs: 200_000 } });
  const reasons = new Set<string>();
  job.subscribe(() => reasons.add(job.reason));
  expect(await net.settle(job.values())).toEqual(tripled(2));
  expect([...reasons]).toEqual(['']);
});

test('a reader says that it cannot reach the home', async () => {
  const net = await TestNetwork.open('silent home', { groups: 4, size: 2, viewers: 8 });
  const job = await net.settle(net.tabs[7]!.lull.find((await net.map(10)).id));
  await net.kill(net.tabs.slice(0, 6));
  await net.eventually(
    () =>
      /^Waiting for group .+, which coordinates the job and does not respond\.$/.test(job.reason),
    45_000,
  );
  expect(job.state).toBe('queued');
});

test('a job names the group that has its items and does not respond', async () => {
  const net = await TestNetwork.open('silent leaseholder', {
    groups: 3,
    size: 2,
    viewers: 2,
    script: tripleIn(100_000),
  });
  const job = await net.map(1, { limits: { itemMs: 200_000 } });
  await net.clock.advance(20_000);
  const group = net.tabs.find(({ started }) => started.length > 0)!.kernel.self.group();
  await net.kill(net.inGroups(group));
  await net.eventually(() => job.reason !== '', 30_000);
  expect(job.reason).toBe(
    `Waiting for group ${groupNameOf(group)}, which has items of the job and does not respond.`,
  );
  expect(await net.settle(job.values())).toEqual(tripled(1));
});

test('a job whose only donor cannot be reached says so, with the remedy, and runs once it can', async () => {
  const group = new TestGroup({ seed: 'no route', script: () => ({ ms: 10, value: 0 }) });
  const submitter = await group.start('submitter', {
    transport: (plain) => ({ ...plain, obstacle: () => 'relay-quota' }),
  });
  group.network.partition((peer) => Number(peer === submitter.kernel.self.peer));
  await group.donate(await group.start('donor'));
  const job = lullOf(group, submitter).map('export default (n) => n', [1, 2]);
  await group.clock.until(() => isWaitingFor(job, 'unreachable'), 60_000, 'the reason');
  expect(job.reason).toMatch(/^Other tabs are online, but cannot be reached\. .* quota/);
  group.network.partition(undefined);
  expect(await group.clock.finish(job.done, 120_000)).toBe('done');
});
