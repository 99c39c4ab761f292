import { fireEvent } from '@testing-library/dom';
import { expect, test, vi } from 'vitest';
import { openCrowdedNetwork } from '../../client/sdk/testing/crowded-network.ts';
import { namesContract } from '../../protocol/contracts/names.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import { scriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { formatDateTime } from '../formatting/date-time.ts';
import { connectSnapshots } from '../snapshot-store.ts';
import { networkSource } from '../sources/network-source.ts';
import { showsRows } from '../testing/page-content.ts';
import { openPage, pageSnapshots, type TestPage } from '../testing/test-page.ts';
import { sortRows, type MachineRow } from './machine-rows.ts';

const inChrome = () => ({ browser: 'Chrome' });

const peersOf = (tabs: readonly Tab[]) => tabs.map(({ kernel }) => kernel.self.peer);

/** The names of this group's bridges, as the map draws them. */
const bridgesOnMap = () =>
  new Set(
    [...document.querySelectorAll('.bridge-line title')].map(
      ({ textContent }) => /from (\S+) to/.exec(textContent)![1]!,
    ),
  );

async function pass(net: TestNetwork, seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds; passed++) {
    await net.clock.advance(1_000);
    await vi.advanceTimersByTimeAsync(1_000);
  }
}

/** Waits until the history's lines that match `only` are these, without their times. */
const showsHistory = (page: TestPage, lines: readonly string[], only = /./) =>
  page.eventually(() =>
    expect(
      [...document.querySelectorAll('.history-list li')]
        .map(({ textContent }) => textContent.slice('00:00:00'.length))
        .filter((line) => only.test(line)),
    ).toEqual(lines),
  );

const listsNames = (page: TestPage, expected: readonly string[]) =>
  page.eventually(() =>
    expect(
      [...document.querySelectorAll('.machines td:first-child')].map((cell) => cell.textContent),
    ).toEqual(expected),
  );

/** Opens the page of a viewer in one group with donors of these names. */
async function classOf(...names: string[]) {
  const net = await TestNetwork.open('names', { groups: 1, size: names.length + 1 });
  const donors = net.tabs.slice(1);
  for (const [n, name] of names.entries())
    await net.settle(donors[n]!.kernel.bus.ask(namesContract.setOwnName, { name, at: 1 }));
  const page = openPage(net, net.tabs[0]!, '/network');
  return { net, donors, page, list: page.part('region', 'Peers') };
}

async function twoGroups(seed: string) {
  const net = await TestNetwork.open(seed, { groups: 2, size: 4 });
  const page = openPage(net, net.tabs[0]!, '/network');
  const neighbours = page.part('region', 'Neighbouring groups');
  await neighbours.shows('4 tabs, reached over 2 bridges.');
  return { net, page, here: net.tabs.slice(0, 4), there: net.tabs.slice(4) };
}

test('a peer of the neighbouring group is asked what it runs and stores', async () => {
  const { page, there } = await twoGroups('peer');
  await page.find('group', /4 machines, 1 neighbouring group/);
  const { name } = there[0]!.lull.self;
  await page.click(new RegExp(`^${name} of `));
  const card = page.part('region', 'Selected peer');
  await card.shows(name);
  await card.shows('nothing now');
  await card.shows('clock/time get');
  await card.stopsShowing('loading');
});

test('the Network page keeps an untouched tab online, unlike other pages that poll', async () => {
  const start = () => ({ mayGoDormant: true });
  const net = await TestNetwork.open('live', { groups: 1, size: 2, start });
  const textAfterTwoMinutes = async (path: string) => {
    const page = openPage(net, net.tabs[0]!, path);
    await page.eventually(() => expect(document.querySelector('h1')).not.toBeNull());
    await pass(net, 120);
    return page.text;
  };
  expect(await textAfterTwoMinutes('/network')).toMatch('2 machines work together');
  expect(await textAfterTwoMinutes('/usage')).toMatch('so that your machine can sleep');
  // The members that it no longer sees have not left.
  expect(
    pageSnapshots()
      .getState()
      .networkHistory.map(({ kind }) => kind),
  ).toEqual(['dormant', 'entered']);
});

test('a partition, the concurrent clocks and their merge stay in the history, whichever page was open', async () => {
  const net = await TestNetwork.open('partition', { groups: 2, size: 3, script: tripleIn(25_000) });
  const [here, there] = [net.tabs.slice(0, 3), net.tabs.slice(3)];
  const other = groupNameOf(there[0]!.kernel.self.group());
  const page = openPage(net, here[0]!, '/network');
  const job = await net.map(100, {}, here[1]);
  const neighbours = page.part('region', 'Neighbouring groups');
  await page.part('region', 'Ledgers').shows(`${other} equal`);
  net.network.partition(peersOf(here), peersOf(there));
  await neighbours.shows('cut off');
  await page.click('Settings', 'link');
  await net.settle(job.setPriority(5));
  const { store: standby } = connectSnapshots(there[0]!.kernel.bus);
  const isHome = () => standby.getState().jobs?.[0]?.home === there[0]!.kernel.self.group();
  await page.eventually(() => expect(isHome()).toBe(true));
  net.network.heal();
  await page.eventually(() => expect(isHome()).toBe(false));
  await pass(net, 5);
  await page.click('Network', 'link');
  await showsHistory(
    page,
    [
      'mergedtriple: the two ledgers were merged.',
      `concurrenttriple: this group and ${other} each had events that the other lacked.`,
    ],
    /^(merged|concurrent)/,
  );
  await showsHistory(
    page,
    [`connected${other} was reached again.`, `cut off${other} became unreachable.`],
    /^(connected|cut)/,
  );
  await neighbours.shows('3 tabs, reached over 2 bridges.');
});

test('the history tells joins, departures and the repair of what a lost donor stored', async () => {
  const net = await TestNetwork.open('churn', { groups: 0, size: 8 });
  const [owner, victim] = [await net.join('owner', true), await net.join('victim', true)];
  await net.join('third', true);
  await net.clock.advance(2_000);
  await net.settle(owner.lull.put(new Uint8Array(100)));
  const visitor = await net.join('visitor', false);
  const page = openPage(net, visitor, '/network');
  await page.shows('4 machines work together');
  await pass(net, 5);
  const newcomer = await net.join('newcomer', true);
  await page.shows('5 machines work together');
  const guest = await net.join('guest', false);
  await page.shows('6 machines work together');
  await net.settle(guest.kernel.stop());
  await page.shows('5 machines work together');
  net.network.crash(victim.kernel.self.peer);
  await showsHistory(page, [
    `repairedOthers took over 1 object that ${victim.lull.self.name} had stored.`,
    `lost${victim.lull.self.name} stopped responding.`,
    `left${guest.lull.self.name} left.`,
    `joined${guest.lull.self.name} joined.`,
    `joined${newcomer.lull.self.name} joined.`,
    `joinedThis tab joined ${groupNameOf(visitor.kernel.self.group())}.`,
  ]);
});

test('a split and a merge are no departures or joins, for tabs that move or stay', async () => {
  const net = await TestNetwork.open('regroup', { groups: 1, size: 4 });
  const group = net.tabs[0]!.kernel.self.group();
  const page = openPage(net, net.tabs[0]!, '/network');
  const stores = net.tabs.map(({ kernel }) => connectSnapshots(kernel.bus).store);
  await pass(net, 1);
  const half = net.directory.split(group);
  await page.part('region', 'History').shows('The group split into');
  await pass(net, 20);
  net.directory.merge(half, group);
  await page
    .part('region', 'History')
    .shows(`${groupNameOf(half)} merged into ${groupNameOf(group)}.`);
  await pass(net, 20);
  expect(page.text).not.toContain('cut off');
  const histories = stores.map((store) =>
    store
      .getState()
      .networkHistory.map(({ kind }) => kind)
      .join(' '),
  );
  expect(histories.toSorted()).toEqual([
    'merged entered split entered entered',
    'merged entered split entered entered',
    'merged split entered',
    'merged split entered',
  ]);
});

test('a member that returns with events of its own had a concurrent clock', async () => {
  const net = await TestNetwork.open('return', { groups: 1, size: 4 });
  const page = openPage(net, net.tabs[0]!, '/network');
  const job = await net.map(500);
  await net.eventually(() => job.progress.committed > 3);
  const away = net.tabs[3]!;
  net.network.partition(peersOf(net.tabs.slice(0, 3)), peersOf([away]));
  await pass(net, 25);
  net.network.heal();
  await showsHistory(
    page,
    [
      'mergedtriple: the two ledgers were merged.',
      'concurrenttriple: two machines of this group each had events that the other lacked.',
    ],
    /^(merged|concurrent)/,
  );
  await page.part('region', 'Peers').click(away.lull.self.name);
  await page.part('region', 'Selected peer').shows('Stopped responding1 time, last today');
});

test('the tabs of one browser are one machine, and a second browser of its user is another', async () => {
  const net = await TestNetwork.open('tabs', { groups: 0, size: 4 });
  await net.join('stranger', false);
  const owner = await net.join('owner', true);
  const second = await net.join('second', false, { identityOf: owner.name, profileRole: 'second' });
  const page = openPage(net, second, '/network');
  await page.shows('2 machines work together');
  await page.part('region', 'Peers').shows(`${owner.lull.self.name} (you, 2 tabs)idle0 / 1`);
  await net.join('laptop', false, { identityOf: owner.name });
  await page.shows('3 machines work together');
});

test('a single group shows each machine’s work, failures and vector clock', async () => {
  const script = (index: number) =>
    index === 0 ? { ms: 10, error: 'No.' } : { ms: 10, value: index };
  const net = await TestNetwork.open('record', { groups: 1, size: 2, script });
  const [viewer, donor] = net.tabs as [Tab, Tab];
  const job = await net.map(5);
  await net.settle(job.done);
  const failures = donor.started.filter((index) => index === 0).length;
  const page = openPage(net, viewer, '/network');
  await page.part('region', 'Peers').click(donor.lull.self.name);
  await page
    .part('region', 'Selected peer')
    .shows(`Recent worktriple: 4 items done, ${failures} failed`);
  await page.part('region', 'Ledgers').click('triple');
  const clocks = page.part('group', 'Vector clocks');
  await clocks.shows(
    new RegExp(`${viewer.lull.self.name} \\(you\\)([\\d–]+)${donor.lull.self.name}equal\\1$`),
  );
});

test('the map shows the bridge that replaces a dead one', async () => {
  const { net, page, here } = await twoGroups('bridge');
  const dead = here.slice(1).find(({ lull }) => bridgesOnMap().has(lull.self.name))!;
  await net.kill([dead]);
  await page.eventually(() => {
    expect(bridgesOnMap()).not.toContain(dead.lull.self.name);
    expect(bridgesOnMap().size).toBe(2);
  });
});

test('the census and the peer table count busy cores, and lead to the job that occupies them', async () => {
  const script = tripleIn(3_000_000);
  const net = await TestNetwork.open('census', { groups: 2, size: 3, script, start: inChrome });
  const [viewer, ...donors] = net.tabs.slice(0, 3) as [Tab, Tab, Tab];
  const [here, there] = [viewer, net.tabs[3]!].map(({ kernel }) =>
    groupNameOf(kernel.self.group()),
  );
  const job = await net.map(1, { limits: { itemMs: 3_600_000 } });
  await net.eventually(() => net.runs === 1);
  const busy = donors.find(({ started }) => started.length > 0)!.lull.self;
  const page = openPage(net, viewer, '/network');
  await page.shows(
    /6 machines here.*6 machines work together in 2 groups5 donors offer 5 cores; 1 is/,
  );
  await page.shows('Cores offered5Cores busy1Donors5Active jobs1');
  await showsRows(page, 'Groups', [
    [`${here} (yours)`, '3', '2', '1 / 2', '', '1'],
    [there, '3', '3', '0 / 3', '', '0'],
  ]);
  const [census, group] = [page.part('region', 'Groups'), page.part('region', 'Selected group')];
  await census.click(there!);
  await group.shows(`${there}CloseActive jobsNone`);
  await group.shows(`${net.tabs[3]!.lull.self.name}idle0 / 1`);
  await census.click(here!);
  await group.shows('triple its own, 0 of 1 done');
  await group.click('Close');
  await page.stopsShowing('triple its own');

  const [peers, card] = [page.part('region', 'Peers'), page.part('region', 'Selected peer')];
  await peers.shows(`${viewer.lull.self.name} (you)not donating–`);
  await peers.shows(`${busy.name}computing1 / 1`);
  await peers.click(busy.name);
  await card.shows('Machine2 coresWorkload1 of 1 core allowed, 1 part claimed');
  await card.shows('Runningtriple, #0');
  expect(card.text.replaceAll(' ', '')).toContain(`Key${busy.identity}`);
  await card.click('triple', 'link');
  expect(location.pathname).toBe(`/jobs/${job.id}`);
});

test('the list has every group’s machines, is searched and sorted, and keeps those that left', async () => {
  const net = await TestNetwork.open('class', { groups: 3, size: 2 });
  const [paused, leaving] = net.tabs.slice(-2) as [Tab, Tab];
  await net.settle(paused.kernel.bus.ask(namesContract.setOwnName, { name: '<i>Amira', at: 1 }));
  const page = openPage(net, net.tabs[0]!, '/network');
  const list = page.part('region', 'Peers');
  const names = () =>
    [...document.querySelectorAll('.machines td:first-child')].map((cell) => cell.textContent);
  await page.part('region', /^Map of/).find('button', /^“<i>Amira” of /);
  await net.settle(paused.kernel.bus.ask(resourcesContract.pause, { ms: 600_000 }));
  await net.kill([leaving]);
  const newcomer = await net.join('newcomer', false);
  await list.shows('“<i>Amira”pausedThis donor has been paused by its owner.0 / 0');
  await page.part('list', 'Legend').shows('paused');
  await list.click('Left (1)');
  await listsNames(page, [leaving.lull.self.name]);
  await list.click('All');
  await list.fill('Filter', 'PAUSED');
  await listsNames(page, ['“<i>Amira”']);
  await list.fill('Filter', '');
  await list.click('Last seen');
  await page.eventually(() => expect(names()).toHaveLength(7));
  expect(names()[0]).toBe(leaving.lull.self.name);
  const history = page.part('region', 'History');
  await history.shows(`${leaving.lull.self.name} left.`);
  await history.shows(`${newcomer.lull.self.name} joined.`);
});

test('a large network lists groups, which open on demand', async () => {
  const { net, viewer } = await openCrowdedNetwork(480);
  const page = openPage(net, viewer, '/network');
  await page.shows('481 machines work together in 21 groups');
  expect(page.text).not.toContain('Workstation');
  await page.eventually(() =>
    fireEvent.click(document.querySelectorAll('[aria-label=Groups] td button')[1]!),
  );
  await page.part('region', 'Peers').shows(/25 rows.*Workstation/);
});

test('a job shared between groups shows its home, its copies and its clock', async () => {
  const net = await TestNetwork.open('shared', { groups: 2, size: 2 });
  const job = await net.map(1_000);
  const page = openPage(net, net.tabs[0]!, '/network');
  const there = expect.stringContaining(groupNameOf(net.tabs[2]!.kernel.self.group()));
  await showsRows(page, 'Ledgers', [['triple', 'running', 'here', there]]);
  const card = page.part('region', 'Ledgers');
  await card.click('triple');
  await card.shows(/Yours has [1-9]\d* events by [1-4] tab/);
  expect(await card.find('link', 'triple')).toHaveProperty('pathname', `/jobs/${job.id}`);
  await card.click('triple');
  await card.stopsShowing('Yours has');
});

test('work in shards that have closed still counts for the donor that did it', async () => {
  const net = await TestNetwork.open('shards', { groups: 2, size: 2 });
  const [viewer, donor] = net.tabs as [Tab, Tab];
  const job = await net.map(40);
  await net.settle(job.done);
  const { contributors } = await net.settle(job.overview());
  expect(contributors).toHaveLength(3);
  const { items } = contributors.find(({ identity }) => identity === donor.lull.self.identity)!;
  const [work, ...others] = await net.settle(networkSource(() => viewer.kernel.bus).donorWork());
  expect(others).toEqual([]);
  expect(work!.succeeded).toBeGreaterThanOrEqual(items);
  expect(work!.succeeded).toBeLessThanOrEqual(donor.started.length);
});

test('a store node is listed with its quota', async () => {
  const net = await TestNetwork.open('store node', { groups: 0 });
  const store = await net.join('store', false, { profileRole: 'store' });
  await net.setLimits([store], { storageMiB: 64 });
  const page = openPage(net, await net.join('visitor', false), '/network');
  await page.part('row', /storing/).click(/./);
  await page.shows(
    'This store node stores jobs, files and results for every group, and does not compute.',
  );
  await page.shows(/of 64 Mi?B stored for others/);
});

test('an idle donor that has Python turned off says so', async () => {
  const net = await TestNetwork.open('safari', { groups: 1, size: 1 });
  const sandbox = scriptedSandbox(net.clock, () => ({ ms: 10, value: 0 }));
  await net.join('safari', true, { sandbox: { ...sandbox, webKit: () => 'only-javascript' } });
  const page = openPage(net, net.tabs[0]!, '/network');
  await page.part('region', 'Peers').shows('idleThat tab runs only JavaScript, not Python');
});

test('programs and store nodes say what they are, and are not missed as donors', async () => {
  const net = await TestNetwork.open('programs', { groups: 0, size: 8 });
  const viewer = await net.join('viewer', false, inChrome());
  const visitor = await net.join('visitor', false, inChrome());
  const script = await net.join('script', false);
  await net.join('store', false, { profileRole: 'store' });
  const list = openPage(net, viewer, '/network').part('region', 'Peers');
  await list.shows(`${script.lull.self.name}not donatingThis is a program that submits`);
  await list.shows('storingThis store node stores');
  await list.shows('Not computing (2)');
  await net.kill([script, visitor]);
  await list.shows('Not computing (1)Slow (0)Left (1)');
  await list.stopsShowing(script.lull.self.name);
});

test('a machine that leaves keeps its row under the pointer, and the history waits too', async () => {
  const { net, donors, page, list } = await classOf('Ada', 'Bo');
  const names = (...others: string[]) => [expect.stringContaining('(you)'), ...others];
  await listsNames(page, names('“Ada”', '“Bo”'));
  fireEvent.pointerMove(await list.find('button', '“Bo”'));
  await net.kill([donors[0]!]);
  await list.shows('“Ada”left');
  await listsNames(page, names('“Ada”', '“Bo”'));

  const history = page.part('region', 'History');
  await history.shows('“Ada”');
  fireEvent.pointerMove(await history.find('listitem'));
  await listsNames(page, names('“Bo”', '“Ada”'));
  await net.kill([donors[1]!]);
  await list.shows('“Bo”left');
  await pass(net, 10);
  expect(history.text).not.toContain('“Bo”');
  fireEvent.pointerMove(document.body);
  await history.shows('“Bo”');
});

test('a search ignores accents', async () => {
  const { page, list } = await classOf('Zoë', 'Ann');
  await list.fill('Filter', 'zoe');
  await listsNames(page, ['“Zoë”']);
});

test('two people of one name are told apart by their generated names', async () => {
  const { page, list, donors } = await classOf('Ann', 'ann', 'Ben');
  const [first, second] = donors.map(({ lull }) => lull.self.name);
  await list.shows(`“Ann” ${first}idle`);
  await list.shows(`“ann” ${second}idle`);
  await list.shows('“Ben”idle');
  await page.part('region', /^Map of/).find('button', `“Ann” ${first}, idle`);
});

test('only the latest departures are under All, but a search and Left find the others', async () => {
  const { net, page, list, donors } = await classOf('Ann', 'Ben', 'Cy', 'Di');
  await list.shows(/“Ann”idle.*“Ben”idle.*“Cy”idle.*“Di”idle/);
  await net.kill(donors.slice(0, 1));
  await list.shows('Left (1)');
  await net.kill(donors.slice(1));
  await list.shows('1 earlier departure is under Left.');
  expect(list.text).not.toContain('Ann');
  await list.fill('Filter', 'Ann');
  await list.shows('“Ann”left');
  await list.fill('Filter', '');
  await list.click('Left (4)');
  await listsNames(page, ['“Ann”', '“Ben”', '“Cy”', '“Di”']);
});

test('every dot of the map has a title, and a neighbour’s members have names', async () => {
  const { net, there } = await twoGroups('titles');
  const textsOf = (selector: string) =>
    [...document.querySelectorAll(selector)].map(({ textContent }) => textContent).join();
  for (const { lull } of net.tabs) expect(textsOf('.node > title')).toContain(lull.self.name);
  expect(textsOf('.node > text')).toContain(there[0]!.lull.self.name.slice(0, 3));
});

test('a donor that goes dormant is not lost', async () => {
  const start = (tab: number) => ({ mayGoDormant: tab > 0 });
  const net = await TestNetwork.open('dormant', { groups: 1, size: 2, start });
  const donor = net.tabs[1]!;
  const page = openPage(net, net.tabs[0]!, '/network');
  await net.settle(donor.kernel.bus.ask(resourcesContract.pause, { ms: 3_600_000 }));
  await showsHistory(
    page,
    [`asleep${donor.lull.self.name} disconnected until it is needed.`],
    new RegExp(donor.lull.self.name),
  );
});

test('a donor that left while another page was open was last seen when it left', async () => {
  const { net, donors, page, list } = await classOf('Ann', 'Ben');
  await list.shows(/“Ann”idle.*“Ben”idle/);
  await page.click('Data', 'link');
  await pass(net, 120);
  await net.kill([donors[0]!]);
  await pass(net, 20);
  const { at } = pageSnapshots().getState().networkHistory[0]!;
  await page.click('Network', 'link');
  await list.fill('Filter', 'left');
  await showsRows(page, 'Peers', [
    ['“Ann”', 'left', '–', '–', '–', '–', formatDateTime(at, Date.now())],
  ]);
});

test('machines are sorted by their busy cores, not by those that they offer', () => {
  const machine = (label: string, busy: number, cores: number) =>
    ({ label, machine: { isDonor: true, busy, cores } }) as MachineRow;
  const order = { label: 'Cores busy', descending: true } as const;
  expect(sortRows([machine('idle', 0, 8), machine('busy', 1, 1)], order)[0]!.label).toBe('busy');
});

test('figures that only the server knows are not 0 while it is down', async () => {
  const { net, page, list } = await classOf('Ann', 'Ben');
  await list.shows('“Ann”');
  net.directory.down();
  await page.shows('Active jobs–');
  await list.fill('Filter', 'Ann');
  await showsRows(page, 'Peers', [['“Ann”', 'idle', '0 / 1', '–', '–', '–', 'now']]);
});
