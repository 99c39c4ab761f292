// Tabs that nothing needs close their links, and return when something does.
import { expect, test } from 'vitest';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { listSandbox } from '../../../kernel/testing/list-app-sandbox.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

const inBrowser = { mayGoDormant: true };
const twoMinutes = 120_000;

async function open(seed: string, layout: Parameters<typeof TestNetwork.open>[1] = {}) {
  const net = await TestNetwork.open(seed, {
    groups: 1,
    script: tripleIn(1_000),
    start: () => inBrowser,
    ...layout,
  });
  const isDormant = ({ kernel: { self } }: Tab) =>
    net.network.linksOf(self.peer).length === 0 &&
    net.directory
      .placed()
      .some(({ peer, network }) => peer === self.peer && network !== self.network);
  const untilDormant = async (tabs: readonly Tab[]) => {
    await net.eventually(() => tabs.every(isDormant), twoMinutes);
    await net.clock.advance(1_000);
  };
  const pause = async (tabs: readonly Tab[], ms = 3_600_000) => {
    for (const { kernel } of tabs)
      await net.settle(kernel.bus.ask(resourcesContract.pause, { ms }));
  };
  return { net, isDormant, untilDormant, pause, tabs: net.tabs as [Tab, Tab, Tab, ...Tab[]] };
}

test('visitors go dormant while others compute, and input brings back only the one touched', async () => {
  const { net, tabs, isDormant, untilDormant } = await open('visitors', {
    size: 4,
    viewers: 3,
    script: tripleIn(20_000),
  });
  const [submitter, ann, ben] = tabs;
  const job = await net.map(7);
  await untilDormant([ann, ben]);
  expect(submitter.lull.peers()).toHaveLength(2);
  ann.input();
  await net.eventually(
    () => [ann, submitter].every(({ lull }) => lull.peers().length === 3),
    2_000,
  );
  expect(isDormant(ben)).toBe(true);
  expect(await net.settle(job.values())).toEqual(tripled(7));
  await untilDormant([submitter, ann, ben]);
  expect(isDormant(tabs[3]!)).toBe(false);
});

test('a peer outside a browser stays, and so do tabs that could not return without the server', async () => {
  const start = (tab: number) => (tab === 0 ? {} : inBrowser);
  const { net, tabs, isDormant, untilDormant } = await open('stay', { viewers: 3, start });
  net.directory.down();
  await net.clock.advance(twoMinutes);
  expect(net.network.openLinks).toBe(3);
  net.directory.up();
  await untilDormant(tabs.slice(1));
  expect(isDormant(tabs[0])).toBe(false);
});

test('a paused donor ignores work until its pause ends', async () => {
  const { net, tabs, isDormant, untilDormant, pause } = await open('pause', { size: 2 });
  await pause([tabs[1]], 2 * twoMinutes);
  await untilDormant(tabs);
  const job = await net.map(3);
  await net.clock.advance(twoMinutes);
  expect(tabs.map(isDormant)).toEqual([false, true]);
  expect(await net.settle(job.values(), 60_000)).toEqual(tripled(3));
});

test('donors that wait for work return for an upload and for new items, also after a restart of the server', async () => {
  const { net, tabs, untilDormant } = await open('on demand');
  await net.setLimits(tabs.slice(1), { keepAwake: 'working' });
  await untilDormant(tabs);
  expect((await net.settle(tabs[0].lull.put(new Uint8Array(100)))).copies).toBe(2);
  const job = await net.map(2, { open: true });
  await net.eventually(() => job.progress.committed === 2, 5_000);
  await untilDormant(tabs.slice(1));
  net.directory.down();
  await net.settle(job.append({ range: [2, 4] }).then(() => job.close()));
  net.directory.up();
  expect(await net.settle(job.values(), 30_000)).toEqual(tripled(4));
});

test('results and files are read from holders that are all dormant', async () => {
  const { net, tabs, untilDormant, pause } = await open('holders');
  const [submitter, ...donors] = tabs;
  const file = await net.settle(submitter.lull.put(new Uint8Array(100)));
  const { id } = await net.map(10);
  await net.kill([submitter]);
  await net.clock.advance(30_000);
  await pause(donors);
  await untilDormant(donors);
  const { lull } = await net.join('reader', false, inBrowser);
  const job = await net.settle(lull.find(id), 10_000);
  await untilDormant(donors);
  expect(await net.settle(job.values(), 10_000)).toEqual(tripled(10));
  await untilDormant(donors);
  expect((await net.settle(lull.get(file), 10_000)).size).toBe(100);
  await untilDormant(net.tabs);
  const returned = await net.join(submitter.name, false, inBrowser);
  const own = await net.settle(returned.lull.find(id));
  expect(await net.settle(own.values(), 20_000)).toEqual(tripled(10));
  expect(net.runs).toBe(10);
});

test('a deletion reaches dormant holders before its author leaves', async () => {
  const { net, tabs, untilDormant, pause } = await open('delete', { size: 2 });
  const job = await net.map(1);
  await net.settle(job.done);
  await pause([tabs[1]]);
  await untilDormant(tabs);
  await net.settle(job.delete());
  await net.kill([tabs[0]]);
  const { lull } = await net.join('reader', false, inBrowser);
  await expect(net.settle(lull.find(job.id))).rejects.toThrow(/deleted/);
});

test('a job that only dormant tabs know reaches the next donor', async () => {
  const { net, tabs, untilDormant, pause } = await open('stranded');
  await pause(tabs.slice(1));
  await net.map(3);
  await net.kill([tabs[0]]);
  await untilDormant(net.tabs);
  const { started } = await net.join('newcomer', true, inBrowser);
  await net.eventually(() => started.length === 3, 30_000);
});

test('sole copies go to another group first, and so outlast a machine that sleeps', async () => {
  const { net, tabs, untilDormant, pause } = await open('handover', { size: 1, viewers: 0 });
  const [holder] = tabs;
  const job = await net.map(3);
  await net.settle(job.done);
  const { lull } = await net.join('heir', true, inBrowser);
  await pause([holder]);
  await untilDormant([holder]);
  await net.kill([holder]);
  const values = lull.find(job.id).then((found) => found.values());
  expect(await net.settle(values, 20_000)).toEqual(tripled(3));
});

test('a dormant standby does not mistake its own absence for the loss of the home', async () => {
  const { net, tabs, untilDormant, pause } = await open('standby', {
    groups: 2,
    size: 1,
    viewers: 0,
  });
  const [home, standby] = tabs;
  await pause(tabs);
  await net.map(3);
  await untilDormant([standby]);
  await net.clock.advance(twoMinutes);
  const reply = await standby.kernel.bus.ask(ledgerContract.listJobs, {});
  expect(reply.ok && reply.value.body.jobs).toMatchObject([{ home: home.kernel.self.group() }]);
});

test('an app wakes a keeper, which stays until the app ends', async () => {
  const { net, isDormant, untilDormant } = await open('app', { groups: 0 });
  const owner = await net.join('owner', false, inBrowser);
  const keeper = await net.join('keeper', true, { ...inBrowser, sandbox: listSandbox(net.clock) });
  await net.setLimits([keeper], { keepAwake: 'working' });
  await untilDormant(net.tabs);
  const app = await net.clock.finish(owner.lull.host('first', { replicas: 1 }));
  await untilDormant([owner]);
  await net.clock.advance(twoMinutes);
  expect(isDormant(keeper)).toBe(false);
  expect(await net.settle(app.call(1), 10_000)).toBe(1);
  await net.settle(app.end());
  await untilDormant(net.tabs);
});

test('a request wakes a donor but no visitor, and a tab with a service stays online', async () => {
  const { net, tabs, isDormant, untilDormant, pause } = await open('services', { viewers: 2 });
  const [server, visitor, donor] = tabs;
  const timeOf = ({ kernel }: Tab) =>
    net.settle(server.lull.request(`lull://self/${kernel.self.peer}/clock/time`));
  const service = await net.settle(server.lull.serve({ it: { get: () => 1 } }));
  await pause([donor]);
  await untilDormant([visitor, donor]);
  await net.clock.advance(twoMinutes);
  expect(isDormant(server)).toBe(false);
  for (let ms = 0; ms < twoMinutes; ms += 5_000) {
    expect(await timeOf(donor)).toBeGreaterThan(0);
    await net.clock.advance(5_000);
    expect(isDormant(donor)).toBe(false);
  }
  await expect(timeOf(visitor)).rejects.toMatchObject({ code: 'unreachable' });
  await net.settle(service.remove());
  await untilDormant(tabs);
});
