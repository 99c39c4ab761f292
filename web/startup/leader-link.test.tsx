import { expect, test } from 'vitest';
import { lullOf } from '../client/sdk/testing/lull-of.ts';
import { TestNetwork, tripleIn } from '../client/sdk/testing/test-network.ts';
import { openPage } from '../dashboard/testing/test-page.ts';
import { memoryStorage } from '../platform/memory-storage.ts';
import { seededRandom } from '../kernel/testing/seeded-random.ts';
import { LeaderLink, serveFollowers, type TabChannel, type TabMessage } from './leader-link.ts';

function connectedChannels(): [TabChannel, TabChannel] {
  const end = (other: () => TabChannel): TabChannel => ({
    onmessage: null,
    postMessage(message) {
      const data: TabMessage = structuredClone(message);
      queueMicrotask(() => other().onmessage?.(new MessageEvent('message', { data })));
    },
  });
  const ends: [TabChannel, TabChannel] = [end(() => ends[1]), end(() => ends[0])];
  return ends;
}

/** Two tabs of one browser. The first starts to serve the second with `lead`. */
async function openTabs(seed: string) {
  const net = await TestNetwork.open(seed, { groups: 0, script: tripleIn(2_000) });
  const first = await net.join('first', false);
  const peer = await net.join('second', false, {
    identityOf: first.name,
    profileRole: 'second',
    storage: () => memoryStorage(seededRandom(seed)),
  });
  await net.joined(net.tabs, 0);
  const [leading, following] = connectedChannels();
  const link = new LeaderLink(following, net.clock);
  const bus = link.forwarding(peer.kernel.bus);
  const kernel = { ...peer.kernel, bus: link.mirroring(bus) };
  const second = { ...peer, kernel, lull: lullOf(net, peer, bus) };
  const lead = () => serveFollowers(leading, first.kernel.bus, (id) => first.lull.find(id));
  return { net, first, second, lead, leading, link };
}

test('a second tab welcomes a visitor, and has the first compute their first job', async () => {
  const { net, first, second, lead } = await openTabs('first job');
  lead();
  const page = openPage(net, second, '/');
  await page.shows('You are the only one here');
  await page.shows('online · 1 machine here');
  await page.click('Compute a picture here');
  await page.shows('Your machine is computing this job');
  await page.part('region', 'Progress').shows(/[1-9]\d* of 96 items done/);
  expect(second.started).toEqual([]);
  const machines = await page.expand('Machines');
  await machines.shows('1 of 1 member');
  await page.click('Stop computing');
  await page.shows('The job is waiting for a donor.');
  expect(first.lull.metrics().resources).toMatchObject({ consent: null, anyway: null });
});

test('a second tab starts, pauses and stops the donation of the first', async () => {
  const { net, first, second, lead } = await openTabs('donating');
  lead();
  const page = openPage(net, second, '/');
  await page.click('Start donating');
  await page.click('Pause for an hour');
  await page.find('button', 'Resume now');
  expect(first.lull.metrics().resources).toMatchObject({
    donating: true,
    reason: { code: 'paused' },
  });
  await page.click('Stop donating');
  await page.eventually(() => expect(first.lull.metrics().resources.consent).toBe(false));
});

test('a second tab says so while the first does not respond', async () => {
  const { net, second, lead, leading } = await openTabs('silent');
  const page = openPage(net, second, '/');
  await page.shows('Only that tab can donate, and it does not respond.');
  lead();
  await page.find('button', 'Start donating');
  leading.onmessage = null;
  await page.click('Start donating');
  await page.shows('The first Lull tab of this browser does not respond.');
});

test('a choice waits for a leader that has not been heard from yet', async () => {
  const { net, first, second, lead } = await openTabs('late leader');
  const donating = second.lull.donate(true);
  await net.clock.advance(5_000);
  lead();
  await net.clock.finish(donating);
  expect(first.lull.metrics().resources.donating).toBe(true);
});

test('a request fails at once when the second tab takes over, so that it can be repeated', async () => {
  const { net, second, lead, leading, link } = await openTabs('takeover');
  lead();
  await net.clock.advance(100);
  leading.onmessage = null;
  const donating = second.lull.donate(true);
  await net.clock.advance(100);
  link.close();
  await expect(donating).rejects.toThrow('has closed');
});
