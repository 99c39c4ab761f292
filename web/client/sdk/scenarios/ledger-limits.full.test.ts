// Jobs against a ledger whose limits are scaled down a thousandfold.
import { expect, test, vi } from 'vitest';
import { soakTest } from '../../../../e2e/harness/soak-test.ts';
import { sized } from '../../../../e2e/harness/soak-size.ts';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { actorsPerJobMax, eventsPerJobMax } from '../../../protocol/limits.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

vi.setConfig({ testTimeout: 300_000 });
vi.mock('../../../protocol/limits.ts', async (original) => ({
  ...(await original<object>()),
  eventsPerJobMax: 200,
  eventsPerIdentityMax: 100,
  directEventsMax: 10,
  actorsPerJobMax: 12,
  directActorsMax: 3,
}));

const storedEvents = async ({ storage }: Tab) => unwrap(await storage.keys('events', '')).length;

async function reload(net: TestNetwork, tab: Tab): Promise<void> {
  await net.kill([tab]);
  await net.join(tab.name, true);
}

test("a job of many times the limit of events finishes, and a donor's ledger does not grow with it", async () => {
  const items = sized({ ci: 6, soak: 100 }) * eventsPerJobMax;
  const net = await TestNetwork.open('hundredfold', { groups: 5, script: tripleIn(1_000) });
  const job = await net.map(items);
  const values = job.values();
  const peaks = new Map<Tab, number>();
  while (job.state !== 'done' && job.state !== 'failed' && net.clock.now() < 3_000_000) {
    await net.clock.advance(20_000);
    for (const tab of net.tabs)
      peaks.set(tab, Math.max(peaks.get(tab) ?? 0, await storedEvents(tab)));
  }
  expect(await net.settle(values, 30_000)).toEqual(tripled(items));
  expect(net.runs).toBeLessThan(1.03 * items);
  // The root ledger and the open shards.
  expect(Math.max(...peaks.values())).toBeLessThan(2 * eventsPerJobMax);
  await net.clock.advance(20_000);
  // Only the home and its two standbys store more than the event that marks the job as sharded.
  const summaries = await Promise.all(net.tabs.map((tab) => net.summary(tab, jobId(job.id))));
  const donors = net.tabs.filter((_, i) => summaries[i]!.events === 1);
  expect(await Promise.all(donors.map(storedEvents))).toEqual([1, 1, 1, 1, 1, 1]);
});

soakTest('a single group outlasts twice the limit of page loads', async () => {
  const net = await TestNetwork.open('reloads', { groups: 1, size: 4, script: tripleIn(1_000) });
  const job = await net.map(900);
  for (let loads = 0; loads < 2 * actorsPerJobMax; loads++) {
    await net.clock.advance(12_000);
    await reload(net, net.tabs[1]!);
  }
  expect(await net.settle(job.values())).toEqual(tripled(900));
});

test('a job of an older version fits its parts to the events that remain', async () => {
  const net = await TestNetwork.open('older', { groups: 1, size: 4, script: tripleIn(1_000) });
  const job = await net.settle(net.tabs[0]!.lull.find(await net.submit(net.tabs[0]!, 900)));
  expect(await net.settle(job.values())).toEqual(tripled(900));
});

test('a job of an older version fails with a reason at the limit of page loads, and donors stop', async () => {
  const net = await TestNetwork.open('older reloads', {
    groups: 1,
    size: 4,
    script: tripleIn(1_000),
  });
  const job = await net.settle(net.tabs[0]!.lull.find(await net.submit(net.tabs[0]!, 900)));
  for (let loads = 0; loads < 2 * actorsPerJobMax && job.state !== 'failed'; loads++) {
    const donor = net.tabs[1]!;
    await net.eventually(
      () => donor.lull.metrics().contributed.parts > 0 || job.state === 'failed',
    );
    await reload(net, donor);
  }
  await net.clock.advance(5_000);
  expect(await net.summary(net.tabs[1]!, jobId(job.id))).toMatchObject({
    state: 'failed',
    activity: { message: expect.stringContaining('limit of 12 tabs') },
  });
  const before = net.runs;
  await net.clock.advance(30_000);
  expect(net.runs).toBe(before);
});
