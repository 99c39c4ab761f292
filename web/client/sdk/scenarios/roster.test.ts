// Checks that the roster shows every machine of every group as it describes itself, and that tabs
// report only while somebody looks.
import { expect, test } from 'vitest';
import { namesContract } from '../../../protocol/contracts/names.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { watchLeaseMs } from '../../../protocol/contracts/roster-listing.ts';
import { ReportCipher } from '../../../kernel/services/roster/report-cipher.ts';
import { crowdReport } from '../../../kernel/testing/roster-crowd.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { usageCsv } from '../../api/statement-format.ts';
import type { MachineInfo } from '../../api/types.ts';
import { measureViewer, openCrowdedNetwork } from '../testing/crowded-network.ts';
import { TestNetwork, tripleIn, type Tab } from '../testing/test-network.ts';

const rosterOf = (net: TestNetwork, viewer = net.tabs[0]!) => net.settle(viewer.lull.roster());

/** Polls as the page does, and returns the seconds until the line of `tab` fits. */
async function secondsUntil(
  net: TestNetwork,
  tab: Tab,
  fits: (machine: MachineInfo | undefined) => boolean,
): Promise<number> {
  const start = net.clock.now();
  const lineOf = async () =>
    (await rosterOf(net)).machines.find(({ identity }) => identity === tab.lull.self.identity);
  while (!fits(await lineOf()) && net.clock.now() - start < 120_000) await net.clock.advance(2_000);
  return (net.clock.now() - start) / 1_000;
}

/** Lets the tracker receive only the requests that `passes` accepts. */
function filterRequests(
  { directory: { tracker } }: TestNetwork,
  passes: (...args: Parameters<typeof tracker.receive>) => boolean,
): void {
  const receive = tracker.receive.bind(tracker);
  tracker.receive = (...args) => (passes(...args) ? receive(...args) : undefined);
}

const chooseName = (net: TestNetwork, { kernel }: Tab, name: string) =>
  net.settle(kernel.bus.ask(namesContract.setOwnName, { name, at: net.clock.wall() }));

test('a join, a pause and a departure in another group show within five seconds', async () => {
  const net = await TestNetwork.open('roster');
  const { totals, machines, extent } = await rosterOf(net);
  expect(totals).toEqual({ machines: 12, donors: 11, cores: 11, busy: 0, groups: 4, jobs: 0 });
  expect([extent, machines[0]!.self, machines[0]!.state]).toEqual(['whole', true, 'not donating']);

  const [paused, leaving] = net.tabs.slice(-2) as [Tab, Tab];
  await net.settle(paused.kernel.bus.ask(resourcesContract.pause, { ms: 60_000 }));
  expect(await secondsUntil(net, paused, (line) => line?.state === 'paused')).toBeLessThan(5);
  await net.kill([leaving]);
  expect(await secondsUntil(net, leaving, (line) => line === undefined)).toBeLessThan(5);
  const newcomer = await net.join('newcomer', true);
  expect(await secondsUntil(net, newcomer, (line) => line?.state === 'idle')).toBeLessThan(5);
  expect((await rosterOf(net)).totals).toMatchObject({ machines: 12, donors: 11, cores: 10 });
});

test('a machine that falls silent with its socket open is not responding within 15 s', async () => {
  const net = await TestNetwork.open('silent', { groups: 2, size: 2 });
  const frozen = net.tabs[3]!;
  await rosterOf(net);
  filterRequests(net, (peer) => peer !== frozen.kernel.self.peer);
  const isSilent = (line: MachineInfo | undefined) => line?.state === 'not responding';
  expect(await secondsUntil(net, frozen, isSilent)).toBeLessThan(15);
  expect((await rosterOf(net)).totals).toMatchObject({ machines: 4, cores: 2 });
  // A single call also finds the silent tab, although nobody else has been looking.
  await net.clock.advance(60_000);
  expect((await rosterOf(net, net.tabs[1])).machines.filter(isSilent)).toHaveLength(1);
});

test('a donor that becomes six times slower is named within 30 s, and no other is', async () => {
  let slowTab = '';
  const script = (index: number, tab: string) => ({
    ms: (tab === slowTab ? 6 : 1) * (60 + (index % 9) * 10),
    value: 3 * index,
  });
  const net = await TestNetwork.open('slow', { groups: 2, size: 2, script });
  const job = await net.map(100_000);
  await net.clock.advance(30_000);
  const before = (await rosterOf(net)).machines.slice(1);
  expect(before.map(({ speed }) => Math.round(speed!))).toEqual([1, 1, 1]);
  expect(before.every(({ items }) => items! > 0)).toBe(true);

  const slow = net.tabs[3]!;
  slowTab = slow.name;
  expect(await secondsUntil(net, slow, (line) => line!.isSlow)).toBeLessThan(30);
  expect((await rosterOf(net)).machines.filter(({ isSlow }) => isSlow)).toHaveLength(1);
  await net.settle(job.cancel());
  expect(await secondsUntil(net, slow, (line) => !line!.isSlow)).toBeLessThan(90);
});

test('failed items are not done, and give no speed', async () => {
  const script = (index: number) => (index < 3 ? { ms: 30, error: 'No.' } : { ms: 500, value: 0 });
  const net = await TestNetwork.open('failures', { groups: 1, size: 2, script });
  const donorAfter = async (items: number) => {
    await net.settle((await net.map(items)).done);
    await net.clock.advance(watchLeaseMs);
    return (await rosterOf(net)).machines[1];
  };
  expect(await donorAfter(3)).toMatchObject({ items: 0, itemMs: null });
  expect(await donorAfter(5)).toMatchObject({ items: 2, itemMs: 500 });
});

test('dormant donors count and stay dormant, and a dormant visitor is not listed', async () => {
  const start = (tab: number) => ({ mayGoDormant: tab > 0 });
  const net = await TestNetwork.open('dormant', { groups: 2, size: 2, viewers: 2, start });
  await net.setLimits(net.tabs.slice(2), { keepAwake: 'working' });
  await net.clock.advance(120_000);
  const isDormant = async ({ kernel }: Tab) =>
    unwrap(await net.settle(kernel.bus.ask(membershipContract.getView, {}))).body.signaling ===
    'dormant';
  for (let polls = 0; polls < 10; polls++) {
    const { totals, groups, machines } = await rosterOf(net);
    expect(totals).toEqual({ machines: 3, donors: 2, cores: 2, busy: 0, groups: 3, jobs: 0 });
    expect(groups).toHaveLength(totals.groups);
    expect(machines.slice(1)).toMatchObject(Array(2).fill({ state: 'idle', isDormant: true }));
    await net.clock.advance(2_000);
  }
  for (const tab of net.tabs.slice(1)) expect(await isDormant(tab)).toBe(true);
});

test('dormant visitors make no group', async () => {
  const start = (tab: number) => ({ mayGoDormant: tab > 0 });
  const net = await TestNetwork.open('visitors', { groups: 1, size: 2, viewers: 2, start });
  await net.clock.advance(120_000);
  expect(await rosterOf(net)).toMatchObject({ totals: { groups: 1 }, groups: [{ tabs: 1 }] });
});

test('reports flow only while somebody looks', async () => {
  const net = await TestNetwork.open('quiet', { groups: 2, size: 2, script: tripleIn(100) });
  await net.map(100_000);
  let reports = 0;
  filterRequests(net, (_, request) => {
    if (request.type === 'announce' && request.change.report !== undefined) reports++;
    return true;
  });
  const reportsIn = async (ms: number) => {
    reports = 0;
    await net.clock.advance(ms);
    return reports;
  };
  expect(await reportsIn(10_000)).toBe(0);
  await rosterOf(net);
  expect(await reportsIn(watchLeaseMs)).toBeGreaterThan(10);
  expect(await reportsIn(10_000)).toBe(0);
});

test("a report opens only under its author's id, and with the network's key", async () => {
  const net = await TestNetwork.open('forged', { groups: 1, size: 3 });
  const [, victim, forger] = net.tabs as [Tab, Tab, Tab];
  await rosterOf(net);
  const { report } = crowdReport(victim.kernel.self.peer, 7, 0);
  await net.settle(forger.kernel.bus.ask(trackerContract.sendReport, { report: report! }));
  await net.clock.advance(10);
  const { machines } = await rosterOf(net);
  expect(machines.filter(({ state, displayName }) => state === 'paused' || displayName)).toEqual(
    [],
  );

  const open = (trackerSalt?: Uint8Array) =>
    new ReportCipher({ network: 'test', trackerSalt }, seededRandom('')).open(
      victim.kernel.self.peer,
      report!,
    );
  expect([open()?.offer?.reason, open(new Uint8Array(32))]).toEqual(['paused', null]);
});

test('without the server, the roster is the own group', async () => {
  const net = await TestNetwork.open('offline', { groups: 2, size: 2 });
  net.directory.down();
  await net.clock.advance(1_000);
  expect(await rosterOf(net)).toMatchObject({
    extent: 'offline',
    totals: { machines: 2, cores: 1 },
  });
  net.directory.up();
  await net.clock.advance(5_000);
  expect(await rosterOf(net)).toMatchObject({ extent: 'whole', totals: { machines: 4, cores: 3 } });
});

test('a server that does not answer is an error, not a smaller network', async () => {
  const net = await TestNetwork.open('mute', { groups: 2, size: 2 });
  filterRequests(net, (_, { type }) => type !== 'query');
  await expect(rosterOf(net)).rejects.toThrow('The server is not answering.');
});

test("a script without a name does not erase that of its user's browser", async () => {
  const net = await TestNetwork.open('script', { groups: 2, size: 2 });
  const named = net.tabs[3]!;
  await chooseName(net, named, 'Amira');
  await net.join('script', false, { identityOf: named.name });
  for (let polls = 0; polls < 3; polls++) {
    await rosterOf(net);
    const { names } = unwrap(
      await net.settle(net.tabs[0]!.kernel.bus.ask(namesContract.listNames, {})),
    ).body;
    expect(names.map(({ name }) => name)).toEqual(['Amira']);
  }
});

test('a statement has the names of its donors as text, also after they left and the tab reloaded', async () => {
  const net = await TestNetwork.open('names', { groups: 1, size: 2, script: tripleIn(10) });
  const [viewer, donor] = net.tabs as [Tab, Tab];
  await chooseName(net, donor, '=Amira, 4b');
  await net.settle((await net.map(5)).done);
  const csvOf = async ({ lull }: Tab) => usageCsv(await net.settle(lull.usage({ by: 'donor' })));
  expect(await csvOf(viewer)).toMatch(/,displayName\r?\n.*,"'=Amira, 4b"\r?\n$/);
  await net.clock.advance(2_000);
  await net.kill([donor, viewer]);
  const reloaded = await net.join(viewer.name, false);
  expect(await csvOf(reloaded)).toContain('Amira');
});

test('300 busy machines are listed whole, for under 50 kB/s', async () => {
  const crowd = await openCrowdedNetwork(300);
  const { machines, totals } = await rosterOf(crowd.net, crowd.viewer);
  expect([machines.length, totals.cores]).toEqual([313, 4 * (312 - 312 / 8)]);
  expect(await measureViewer(crowd, 12)).toBeLessThan(50);
});

test('a larger network lists its groups, and only the machines of an opened one report', async () => {
  const { net, viewer, counts } = await openCrowdedNetwork(480);
  const closed = await rosterOf(net, viewer);
  expect(closed).toMatchObject({ extent: 'groups', totals: { machines: 481, cores: 20 * 96 } });
  expect([closed.machines.length, closed.groups.length, counts.reports]).toEqual([1, 21, 0]);
  for (const { group } of [closed.groups[1]!, closed.groups[2]!, closed.groups[1]!]) {
    const { machines } = await net.settle(viewer.lull.roster(group));
    expect(machines.filter((line) => line.group === group && line.browser)).toHaveLength(24);
  }
  await expect(net.settle(viewer.lull.roster('mine'))).rejects.toThrow('must be an id');
});
