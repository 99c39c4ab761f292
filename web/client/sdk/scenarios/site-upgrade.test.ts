import { expect, test } from 'vitest';
import { deferred } from '../lib/deferred.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork } from '../testing/test-network.ts';

test('a job that an upgrade has left without donors says so', async () => {
  const net = await TestNetwork.open('upgrade', { groups: 1, size: 2 });
  const outdated = deferred<void>();
  const tab = net.tabs[0]!;
  const lull = lullOf(net, tab, tab.kernel.bus, { outdated: outdated.promise });
  const finished = await net.map(1, {}, { ...tab, lull });
  await net.settle(finished.done);
  const job = await net.map(100, {}, { ...tab, lull });
  await net.kill([net.tabs[1]!]);
  outdated.resolve();
  await net.clock.advance(30_000);
  expect(job.reason).toMatch(/upgraded.+restart/);
  expect(finished.reason).toBe('');
});
