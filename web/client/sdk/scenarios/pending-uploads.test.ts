import { expect, test } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

const text = 'kept somewhere\n'.repeat(10_000);

async function putAlone(net: TestNetwork) {
  const ref = await net.settle(net.tabs[0]!.lull.put(text));
  expect(ref).toMatchObject({ copies: 0 });
  await net.clock.advance(120_000);
  return ref;
}

async function expectToSurvive(net: TestNetwork, object: string, reader: Tab) {
  await net.clock.advance(20_000);
  await net.kill([net.tabs[0]!]);
  expect(await (await net.settle(reader.lull.get(object))).text()).toBe(text);
}

test.each([
  ['another group', { groups: 2, size: 2, viewers: 2 }],
  ['its own group', { groups: 1, size: 3, viewers: 1 }],
])('a file is copied once a full store of %s has capacity', async (seed, shape) => {
  const net = await TestNetwork.open(seed, shape);
  await net.setLimits(net.tabs.slice(shape.viewers), { storageMiB: 0 });
  const { object } = await putAlone(net);
  await net.setLimits(net.tabs, { storageMiB: 100 });
  await expectToSurvive(net, object, net.tabs.at(-1)!);
});

test.each([
  ['its own group', 1],
  ['another group', 3],
])('a file is copied once a donor appears in %s', async (seed, donor) => {
  const net = await TestNetwork.open(seed, { groups: 2, size: 2, viewers: 4 });
  const { object } = await putAlone(net);
  await net.donate(net.tabs[donor]!);
  await expectToSurvive(net, object, net.tabs[2]!);
});

test('a file is still copied after its page has reloaded, and then leaves the queue', async () => {
  const net = await TestNetwork.open('reload', { groups: 2, size: 1, viewers: 2 });
  const [author, other] = net.tabs as [Tab, Tab];
  const { object } = await putAlone(net);
  await net.kill([author]);
  const reloaded = await net.join(author.name, false);
  await net.donate(other);
  await net.clock.advance(30_000);
  expect(unwrap(await reloaded.storage.keys('meta', 'durability/'))).toEqual([]);
  await net.kill([reloaded]);
  expect(await (await net.settle(other.lull.get(object))).text()).toBe(text);
});

test('a job is closable with a shared file of another group, but not with one that only its tab has', async () => {
  const net = await TestNetwork.open('stored files', {
    groups: 2,
    size: 3,
    script: tripleIn(60_000),
  });
  const far = await net.settle(net.tabs[3]!.lull.put(text));
  expect((await net.map(1, { shared: { far } })).closable).toBe(true);
  await net.setLimits(net.tabs.slice(1), { storageMiB: 1 });
  const own = await net.settle(net.tabs[0]!.lull.put(text.repeat(10)));
  expect((await net.map(1, { code: 'export default (n) => n', shared: { own } })).closable).toBe(
    false,
  );
});

test("a standby fetches a job's code after five minutes without space", async () => {
  const net = await TestNetwork.open('late standby', { groups: 2, size: 2 });
  const [submitter, donor, ...standbys] = net.tabs as [Tab, Tab, Tab, Tab];
  await net.setLimits(standbys, { storageMiB: 0 });
  const { id } = await net.map(0, { open: true });
  await net.kill([submitter]);
  await net.clock.advance(300_000);
  await net.setLimits(standbys, { storageMiB: 100 });
  await net.clock.advance(130_000);
  await net.kill([donor]);
  const source = standbys[0].lull.find(id).then((job) => job.source());
  expect((await net.settle(source)).code).toContain('3 * n');
});

test('a file is copied to a group that is not a neighbour', async () => {
  const net = await TestNetwork.open('far donor', { groups: 8, size: 1, viewers: 8 });
  const { object } = await putAlone(net);
  const { neighbours } = unwrap(
    await net.settle(net.tabs[0]!.kernel.bus.ask(groupsContract.getView, {})),
  ).body;
  const far = net.tabs
    .slice(1)
    .find(({ lull }) => neighbours.every(({ group }) => group !== lull.self.group))!;
  await net.donate(far);
  await net.clock.advance(20_000);
  await expectToSurvive(net, object, far);
});

test('a job that was submitted while stores were full becomes closable, and finishes without its tab', async () => {
  const net = await TestNetwork.open('job and full stores', {
    groups: 2,
    size: 2,
    viewers: 2,
    script: tripleIn(100),
  });
  await net.setLimits(net.tabs.slice(2), { storageMiB: 0 });
  const job = await net.map(10);
  await net.settle(job.pause());
  await net.clock.advance(120_000);
  expect(job.closable).toBe(false);
  await net.setLimits(net.tabs, { storageMiB: 100 });
  await net.eventually(() => job.closable, 20_000);
  await net.settle(job.resume());
  await net.clock.advance(1_500);
  await net.kill(net.tabs.slice(0, 2));
  expect(await net.settle((await net.settle(net.tabs[0]!.lull.find(job.id))).values())).toEqual(
    tripled(10),
  );
});

test('a job’s code and input go to another group while its standbys are full', async () => {
  const net = await TestNetwork.open('full standbys', { groups: 4, size: 1, viewers: 2 });
  const [submitter, late] = net.tabs as [Tab, Tab];
  await net.setLimits(net.tabs.slice(2), { storageMiB: 0 });
  const job = await net.map(0, {
    inputs: { items: Array.from({ length: 20 }, (_, n) => `${n}${text}`) },
  });
  await net.settle(job.pause());
  await net.donate(late);
  await net.clock.advance(30_000);
  const { jobs } = unwrap(
    await net.settle(submitter.kernel.bus.ask(ledgerContract.listJobs, {})),
  ).body;
  const { code, input } = jobs[0]!.manifest;
  const { objects } = unwrap(
    await net.settle(late.kernel.bus.ask(blocksContract.listObjects, { of: 'kept', max: 100 })),
  ).body;
  expect(objects.map(({ id }) => id)).toEqual(
    expect.arrayContaining([code, 'object' in input && input.object]),
  );
});
