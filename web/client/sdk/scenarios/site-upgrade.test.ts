import { expect, test } from 'vitest';
import type { OutdatedCause } from '../../../protocol/jobs/activity.ts';
import { deferred } from '../lib/deferred.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork } from '../testing/test-network.ts';

test.each([
  ['site-upgraded', /upgraded.+restart/],
  ['link-replaced', /invite link has been replaced/],
] as const)('a job that is left without donors names the cause %s', async (cause, reason) => {
  const net = await TestNetwork.open('upgrade', { groups: 1, size: 2 });
  const outdated = deferred<OutdatedCause>();
  const tab = net.tabs[0]!;
  const lull = lullOf(net, tab, tab.kernel.bus, { outdated: outdated.promise });
  const finished = await net.map(1, {}, { ...tab, lull });
  await net.settle(finished.done);
  const job = await net.map(100, {}, { ...tab, lull });
  await net.kill([net.tabs[1]!]);
  outdated.resolve(cause);
  await net.clock.advance(30_000);
  expect(job.reason).toMatch(reason);
  expect(finished.reason).toBe('');
});
