import { expect, test, vi } from 'vitest';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

test("a team is created, joined by link and left, and shows exactly its members' contributions", async () => {
  const net = await TestNetwork.open('team', {
    groups: 1,
    size: 3,
    viewers: 0,
    script: tripleIn(100),
  });
  const [founder, friend, stranger] = net.tabs as [Tab, Tab, Tab];
  const compute = async () => {
    const job = await net.map(150, {}, stranger);
    await net.settle(job.done);
    const { contributors } = await net.settle(job.overview());
    return ({ lull }: Tab) =>
      contributors.find(({ identity }) => identity === lull.self.identity)!.items;
  };

  let page = openPage(net, founder, '/usage');
  let team = page.part('region', 'Team');
  await team.fill('Create a team', 'Night owls');
  await team.click('Create');
  await team.shows('This team has not donated yet');
  using copy = vi.spyOn(navigator.clipboard, 'writeText');
  await team.click('Invite');
  await page.click('Copy team link');

  page = openPage(net, friend, copy.mock.calls[0]![0]);
  team = page.part('region', 'Team');
  // The key does not stay in the address.
  expect(location.hash).toBe('');
  expect((await page.field('Team name')).value).toBe('Night owls');
  await page.click('Join the team');
  await team.shows('Your team: Night owls');

  const first = await compute();
  const together = first(founder) + first(friend);
  expect(together).toBe(150 - first(stranger));
  await team.shows(
    new RegExp(`Together you contributed ${together} items in \\d+ parts to 1 job\\.`),
  );

  await team.click('Leave team');
  await team.shows('You left Night owls');
  const second = await compute();
  await team.click('Undo');
  // What the friend donated in between is not the team's.
  await team.shows(
    new RegExp(`contributed ${together + second(founder)} items in \\d+ parts to 2 jobs\\.`),
  );
});
