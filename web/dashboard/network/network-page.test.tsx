import { expect, test, vi } from 'vitest';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { showsRows } from '../testing/page-content.ts';
import { openPage } from '../testing/test-page.ts';

const peersOf = (tabs: readonly Tab[]) => tabs.map(({ kernel }) => kernel.self.peer);

/** The names of this group's bridges, as the map draws them. */
const bridgesOnMap = () =>
  new Set(
    [...document.querySelectorAll('.bridge-line title')].map(
      ({ textContent }) => /from (\S+) to/.exec(textContent)![1]!,
    ),
  );

async function twoGroups(seed: string) {
  const net = await TestNetwork.open(seed, { groups: 2, size: 4 });
  const page = openPage(net, net.tabs[0]!, '/network');
  const neighbours = page.part('region', 'Neighbouring groups');
  await neighbours.shows('4 tabs, reached over 2 bridges.');
  return { net, page, neighbours, here: net.tabs.slice(0, 4), there: net.tabs.slice(4) };
}

test('a peer of the neighbouring group is asked what it runs and stores', async () => {
  const { page, there } = await twoGroups('peer');
  await page.find('group', /4 peers, 1 neighbouring group/);
  const { name } = there[0]!.lull.self;
  await page.click(new RegExp(`^${name} of `));
  const card = page.part('region', 'Selected peer');
  await card.shows(name);
  await card.shows('nothing now');
  await card.stopsShowing('loading');
});

test('the Network page keeps an untouched tab online, unlike other pages that poll', async () => {
  const start = () => ({ mayGoDormant: true });
  const net = await TestNetwork.open('live', { groups: 1, size: 2, start });
  const textAfterTwoMinutes = async (path: string) => {
    const page = openPage(net, net.tabs[0]!, path);
    await page.eventually(() => expect(document.querySelector('h1')).not.toBeNull());
    for (let seconds = 0; seconds < 120; seconds++) {
      await net.clock.advance(1_000);
      await vi.advanceTimersByTimeAsync(1_000);
    }
    return page.text;
  };
  expect(await textAfterTwoMinutes('/network')).toMatch('2 tabs work together');
  expect(await textAfterTwoMinutes('/usage')).toMatch('so that your machine can sleep');
});

test('a partition and its healing are shown', async () => {
  const { net, neighbours, here, there } = await twoGroups('partition');
  net.network.partition(peersOf(here), peersOf(there));
  await neighbours.shows('cut off');
  net.network.heal();
  await neighbours.shows('4 tabs, reached over 2 bridges.');
  expect(neighbours.text).not.toContain('cut off');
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
  const net = await TestNetwork.open('census', { groups: 2, size: 3, script: tripleIn(3_000_000) });
  const [viewer, ...donors] = net.tabs.slice(0, 3) as [Tab, Tab, Tab];
  const [here, there] = [viewer, net.tabs[3]!].map(({ kernel }) =>
    groupNameOf(kernel.self.group()),
  );
  const job = await net.map(1, { limits: { itemMs: 3_600_000 } });
  await net.eventually(() => net.runs === 1);
  const busy = donors.find(({ started }) => started.length > 0)!.lull.self;
  const page = openPage(net, viewer, '/network');
  await page.shows(`3 tabs work together in ${here}2 donors offer 2 cores in this group; 1 is`);
  await page.shows('Groups2Tabs6Donors5Cores busy1 / 5Active jobs1');
  await showsRows(page, 'The whole network', [
    [`${here} (yours)`, '3', '2', '1 / 2', '', '1'],
    [there, '3', '3', '0 / 3', '', '0'],
  ]);
  const [census, group] = [
    page.part('region', /^The whole/),
    page.part('region', 'Selected group'),
  ];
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

test('a job shared between groups shows its home, its copies and its clock', async () => {
  const net = await TestNetwork.open('shared', { groups: 2, size: 2 });
  const job = await net.map(1_000);
  const page = openPage(net, net.tabs[0]!, '/network');
  const there = expect.stringContaining(groupNameOf(net.tabs[2]!.kernel.self.group()));
  await showsRows(page, 'Jobs between groups', [['triple', 'running', 'here', there]]);
  const card = page.part('region', 'Jobs between groups');
  await card.click('triple');
  await card.shows(/Local vector clock: [1-9]\d* events, written by [1-4] tab/);
  expect(await card.find('link', 'open')).toHaveProperty('pathname', `/jobs/${job.id}`);
  await card.click('triple');
  await card.stopsShowing('Local vector clock');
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
