import { expect, it } from 'vitest';
import { leaseMs, leaseOwnerShare } from '../../../limits.ts';
import { QueueCluster, singles } from '../../../testing/queue-cluster.ts';

it('counts a lease from before its request, however slow the grants are', async () => {
  const cluster = await QueueCluster.of('abc');
  const owner = cluster.tabs[0]!;
  await cluster.append(owner, singles(0, 1));
  cluster.delayMs = 400;
  const { stopAt } = (await cluster.claim(owner))!;
  const leftMs = stopAt - cluster.clock.now();
  expect(leftMs).toBeLessThanOrEqual(leaseOwnerShare * leaseMs - 2 * cluster.delayMs);
});
