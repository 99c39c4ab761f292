import { expect, test } from 'vitest';
import { Scope } from '../../../platform/runtime/scope.ts';
import { TestNetwork, tripleIn, type Tab } from '../../sdk/testing/test-network.ts';
import { watchAlerts } from './store-alerts.ts';
import type { ReportedOwners } from './store-messages.ts';

const minuteMs = 60_000;

function watch(net: TestNetwork, { kernel, lull }: Tab, owners: ReportedOwners = 'all') {
  const alerts: string[] = [];
  watchAlerts(new Scope(net.clock), { bus: kernel.bus, lull }, owners, ({ kind, name, detail }) =>
    alerts.push(`${name} ${kind}: ${detail}`),
  );
  return alerts;
}

async function open(seed: string, script = tripleIn(5_000)) {
  const net = await TestNetwork.open(seed, { groups: 0, size: 24, script });
  const owner = await net.join('owner', false);
  const store = await net.join('store', false, { profileRole: 'store' });
  return { net, owner, store, donor: await net.join('donor', true) };
}

test('without its owner and donors a job stalls once, again after it has moved, and then ends', async () => {
  const { net, owner, store, donor } = await open('stalls');
  const alerts = watch(net, store);
  const job = await net.map(24);
  await net.eventually(() => job.progress.committed > 0);
  await net.kill([owner, donor]);
  await net.clock.advance(4 * minuteMs);
  expect(alerts).toEqual([
    expect.stringMatching(/^triple stalled: \d+ of 24 items done\. Waiting for a donor to join\.$/),
  ]);
  const second = await net.join('second', true);
  await net.eventually(() => alerts.length === 2);
  await net.kill([second]);
  await net.clock.advance(2 * minuteMs);
  expect(alerts).toHaveLength(2);
  await net.eventually(() => alerts.length === 3);
  await net.join('third', true);
  await net.eventually(() => alerts.length === 5, 30 * minuteMs);
  expect(alerts.map((alert) => /\w+(?=:)/.exec(alert)![0]).join()).toBe(
    'stalled,resumed,stalled,resumed,done',
  );
  expect(alerts.at(-1)).toBe('triple done: 24 results.');
});

test('a short gap, a pause, a long item and a wait behind another job are no stall', async () => {
  const { net, store, donor } = await open('no stall', tripleIn(4 * minuteMs));
  const alerts = watch(net, store);
  await net.kill([donor]);
  const limits = { itemMs: 10 * minuteMs };
  const paused = await net.map(1);
  await net.settle(paused.pause());
  await net.map(50, { limits, priority: 1 });
  await net.map(1, { limits });
  await net.clock.advance(40_000);
  await net.join('second', true);
  await net.clock.advance(3 * minuteMs);
  expect(alerts).toEqual([]);
});

test("only the chosen owners' ends are reported, and none again after a restart", async () => {
  const { net, owner, store, donor } = await open('ends', () => ({ ms: 1, error: 'No.' }));
  const alerts = watch(net, store, [owner.lull.self.identity]);
  await net.map(1, { name: 'foreign' }, donor);
  await net.map(1, { name: 'own' });
  await net.clock.advance(minuteMs);
  expect(alerts).toEqual(['own done: 0 results, 1 item failed.']);
  await net.kill([store]);
  const restarted = await net.join('store', false, { profileRole: 'store' });
  const later = watch(net, restarted);
  await net.map(1, { name: 'new' });
  await net.clock.advance(minuteMs);
  expect(later).toEqual(['new done: 0 results, 1 item failed.']);
});

test('a job stalls when its whole group has left a store of another group behind', async () => {
  const net = await TestNetwork.open('other group', { groups: 1, size: 2 });
  const group = [...net.tabs];
  const alerts = watch(net, await net.join('store', false, { profileRole: 'store' }));
  const job = await net.map(100);
  await net.eventually(() => job.progress.committed > 0);
  await net.kill(group);
  await net.eventually(() => alerts.length > 0);
  expect(alerts).toEqual([expect.stringMatching(/^triple stalled/)]);
});
