import { expect, test } from 'vitest';
import { TestNetwork, type Tab } from '../../sdk/testing/test-network.ts';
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

test('a peer of the neighbouring group is asked what it runs', async () => {
  const { page, there } = await twoGroups('peer');
  await page.find('group', /4 peers, 1 neighbouring group/);
  const { name } = there[0]!.lull.self;
  await page.click(new RegExp(`^${name} of `));
  const card = page.part('region', 'Selected peer');
  await card.shows(name);
  await card.shows('nothing now');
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
