// Sharded jobs under lost groups, partitions and forgery.
import { expect, test } from 'vitest';
import { soakTest } from '../../../../../e2e/harness/soak-test.ts';
import { sized } from '../../../../../e2e/harness/soak-size.ts';
import { eventId, jobId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { scriptedSandbox } from '../../../../kernel/testing/scripted-sandbox.ts';
import { catchUpJob } from '../../jobs/catch-up.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../../testing/test-network.ts';
import type { Job } from '../../../api/types.ts';

const homesOf = async ({ kernel }: Tab, { id }: Job) =>
  unwrap(await kernel.bus.ask(ledgerContract.listLeases, { job: jobId(id) })).body.homes;
const rootSpans = async ({ kernel }: Tab, { id }: Job) =>
  unwrap(
    await kernel.bus.ask(ledgerContract.listDecided, {
      job: jobId(id),
      from: 0,
      max: 10_000,
      view: 'root',
    }),
  ).body.spans;
const valuesAt = (net: TestNetwork, { lull }: Tab, { id }: Job) =>
  net.settle(lull.find(id).then((job) => job.values()));

async function runningJob(net: TestNetwork, items: number, committed = 50): Promise<Job> {
  const job = await net.map(items);
  await net.eventually(() => job.progress.committed >= committed);
  return job;
}

test.each(sized({ ci: ['strangers'], soak: ['nobody', 'strangers'] }))(
  'the home group is lost suddenly with its submitter, and is replaced by %s',
  async (who) => {
    const items = sized({ ci: 150, soak: 300 });
    const net = await TestNetwork.open('home lost', { groups: 5 });
    const job = await runningJob(net, items);
    await net.kill(net.tabs.slice(0, 3));
    if (who === 'strangers') for (const name of ['a', 'b', 'c']) await net.join(name, true);
    await net.clock.advance(180_000);
    expect(await valuesAt(net, net.tabs.at(-1)!, job)).toEqual(tripled(items));
    expect(net.runs).toBeLessThan(items + 60);
  },
);

test.each([0, 1])(
  'a job survives the loss of a home with %i donors as soon as it is submitted',
  async (donors) => {
    const net = await TestNetwork.open('few donors', { groups: 3, size: 2, viewers: 2 - donors });
    const job = await net.map(10);
    expect(job.closable).toBe(true);
    await net.kill(net.tabs.slice(0, 2));
    expect(await valuesAt(net, net.tabs[0]!, job)).toEqual(tripled(10));
  },
);

test('a file outlives a tab that has just opened a group of its own', async () => {
  const net = await TestNetwork.open('lone put', { groups: 2, size: 2 });
  const visitor = await net.join('visitor', false);
  const file = await net.settle(visitor.lull.ready.then(() => visitor.lull.put('kept elsewhere')));
  await net.kill([visitor]);
  expect(await (await net.settle(net.tabs[0]!.lull.get(file))).text()).toBe('kept elsewhere');
});

soakTest('a job survives the sudden loss of a group that holds shards', async () => {
  const items = sized({ ci: 120, soak: 200 });
  const net = await TestNetwork.open('group lost');
  const job = await runningJob(net, items);
  await net.kill([net.tabs[0]!, ...net.tabs.slice(6, 9)]);
  expect(await valuesAt(net, net.tabs[0]!, job)).toEqual(tripled(items));
});

soakTest('both sides of a partition continue, and reconcile to one state', async () => {
  const net = await TestNetwork.open('partition');
  const job = await runningJob(net, 300);
  const [home, standby, second] = await homesOf(net.tabs[0]!, job);
  const near = net.inGroups(home!, second!);
  const far = net.tabs.filter((tab) => !near.includes(tab));
  const witnesses = [near[0]!, net.inGroups(standby!)[0]!];
  await net.settle(witnesses[1]!.lull.find(job.id));
  const committed = () =>
    Promise.all(witnesses.map(async (tab) => (await net.summary(tab, jobId(job.id)))!.committed));
  net.network.partition(
    near.map(({ lull }) => lull.self.peer),
    far.map(({ lull }) => lull.self.peer),
  );
  const before = await committed();
  await net.clock.advance(150_000);
  for (const [side, now] of (await committed()).entries())
    expect(now - before[side]!).toBeGreaterThan(50);
  net.network.heal();
  expect(await net.settle(job.values())).toEqual(tripled(300));
  await net.clock.advance(20_000);
  expect(await rootSpans(witnesses[1]!, job)).toEqual(await rootSpans(witnesses[0]!, job));
  expect((await homesOf(witnesses[1]!, job))[0]).toBe(home);
});

soakTest('everybody closes the browser and returns, and little is computed twice', async () => {
  const items = sized({ ci: 150, soak: 300 });
  const net = await TestNetwork.open('overnight');
  const job = await runningJob(net, items, items / 3);
  const names = net.tabs.map(({ name }) => name);
  await net.kill(net.tabs);
  await net.clock.advance(120_000);
  for (const name of names.toReversed()) await net.join(name, name !== 'tab 0');
  expect(await valuesAt(net, net.tabs.at(-1)!, job)).toEqual(tripled(items));
  expect(net.runs).toBeLessThan(items + 45);
});

test('a submitter who watches from another group does not move the home', async () => {
  const items = sized({ ci: 100, soak: 300 });
  const net = await TestNetwork.open('from afar');
  const job = await runningJob(net, items, 1);
  const twin = await net.join('twin', false, { identityOf: 'tab 0' });
  expect(await valuesAt(net, twin, job)).toEqual(tripled(items));
  expect(twin.lull.self.group).not.toBe(net.tabs[0]!.lull.self.group);
  expect((await homesOf(twin, job))[0]).toBe(net.tabs[0]!.lull.self.group);
});

test("the submitter's browser has all results when everybody else leaves", async () => {
  const net = await TestNetwork.open('only the submitter');
  const job = await runningJob(net, 100, 100);
  await net.clock.advance(3_000);
  await net.kill(net.tabs.slice(1));
  expect(await net.settle(job.values())).toEqual(tripled(100));
});

test.each(sized({ ci: [true], soak: [false, true] }))(
  'results whose two groups are lost are computed again for a waiting submitter (one was read before: %s)',
  async (wasRead) => {
    const items = sized({ ci: 70, soak: 150 });
    const net = await TestNetwork.open('both lost', { groups: 6, size: 2 });
    const job = await net.map(items);
    await net.kill([net.tabs[0]!]);
    const witness = net.tabs[0]!;
    await net.eventually(async () => (await net.summary(witness, jobId(job.id)))?.state === 'done');
    const { groups, range } = (await rootSpans(witness, job)).find(
      ({ shard }) => shard?.groups.includes(witness.kernel.self.group()) === false,
    )!.shard!;
    if (wasRead) {
      const visit = await net.join('tab 0', false);
      await net.setLimits([visit], { storageMiB: 0 });
      const read = visit.lull.find(job.id).then((found) => found.peek(range[0], 1));
      await net.settle(read);
      await net.kill([visit]);
    }
    await net.kill([witness, ...net.inGroups(...groups)]);
    const before = net.runs;
    expect(await valuesAt(net, await net.join('tab 0', false), job)).toEqual(tripled(items));
    expect(net.runs).toBeGreaterThan(before);
  },
);

test('donors that remain when all copies of the root ledger are offline do not start a finished job over', async () => {
  const net = await TestNetwork.open('excerpts', { groups: 5 });
  const job = await runningJob(net, 80, 80);
  const homes = await homesOf(net.tabs[0]!, job);
  await net.kill(net.inGroups(...homes));
  await net.kill(net.tabs.slice(1));
  // Newcomers get the home's id again, and bring the remaining donor's copy there.
  const excerpt = net.tabs[0]!;
  while (net.inGroups(homes[0]!).length === 0) {
    await net.join(`newcomer ${net.tabs.length}`, true);
    await net.clock.advance(1_000);
  }
  const { bus } = net.inGroups(homes[0]!)[0]!.kernel;
  const { peer } = excerpt.kernel.self;
  const signed = unwrap(
    await excerpt.kernel.bus.ask(ledgerContract.fetchJob, { job: jobId(job.id) }),
  ).body;
  const before = net.runs;
  await net.settle(
    bus.ask(ledgerContract.storeJob, signed).then(() => catchUpJob(bus, jobId(job.id), peer)),
  );
  await net.clock.advance(30_000);
  expect(net.runs).toBe(before);
  expect((await net.settle(excerpt.lull.find(job.id))).reason).toContain('Waiting for a group');
});

test('a forged delivery gives no value, and its items are computed again', async () => {
  const net = await TestNetwork.open('forged');
  const job = await runningJob(net, 200);
  const { result, shard } = (await rootSpans(net.tabs[1]!, job)).find(
    (span) => span.shard !== undefined,
  )!;
  const forged = { lease: eventId('1'.repeat(64)), gaps: [], groups: shard!.groups };
  const body = {
    kind: 'computed' as const,
    range: [180, 200] as [number, number],
    failed: [],
    round: 0,
    record: null,
    result,
    resultHash: result,
    tookMs: 1,
    shard: forged,
  };
  unwrap(
    await net.settle(
      net.tabs[1]!.kernel.bus.ask(ledgerContract.createEvent, { job: jobId(job.id), body }),
    ),
  );
  expect(await net.settle(job.values())).toEqual(tripled(200));
});

test('the last items of a very slow group are repeated elsewhere', async () => {
  const items = sized({ ci: 100, soak: 200 });
  const net = await TestNetwork.open('straggler', {
    script: (index, tab) => tripleIn(/tab [345]$/.test(tab) ? 900_000 : 2_000)(index, tab),
  });
  const job = await net.map(items, { limits: { itemMs: 1_000_000 } });
  expect(await net.settle(job.values(), 100_000)).toEqual(tripled(items));
  expect(net.tabs[4]!.started).not.toEqual([]);
});

test('code that no group can load fails the job', async () => {
  const net = await TestNetwork.open('unloadable', { groups: 0, size: 2 });
  const load = () => ({ index: 0, name: 'SyntaxError', message: 'Unexpected token', stack: '' });
  for (let n = 0; n < 6; n++)
    await net.join(`tab ${n}`, n >= 2, {
      sandbox: scriptedSandbox(net.clock, () => 'hang', { load }),
    });
  const job = await net.map(100);
  expect(await net.settle(job.done, 60_000)).toBe('failed');
  expect(job.reason).toContain('Unexpected token');
});
