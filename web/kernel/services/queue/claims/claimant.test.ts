import { expect, it } from 'vitest';
import { leaseMs, leaseOwnerShare } from '../../../../protocol/limits.ts';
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

it('leaves the duplicate of a claimed part alone, but takes a copy that is made later', async () => {
  const cluster = await QueueCluster.of('abc');
  const [owner, other] = [cluster.tabs[0]!, cluster.tabs[1]!];
  for (const steward of [owner, other]) await cluster.append(steward, singles(0, 1));
  expect(await cluster.claim(owner)).not.toBeNull();
  await cluster.clock.advance(100);
  expect([await cluster.claim(owner), await cluster.claim(other)]).toEqual([null, null]);
  await cluster.append(other, singles(0, 1));
  expect(await cluster.claim(other)).not.toBeNull();
});

it("does not let a lost record delay its sender's other parts", async () => {
  const cluster = await QueueCluster.of('ab');
  const [donor, gone] = [cluster.tabs[0]!, cluster.tabs[1]!];
  await cluster.append(donor, singles(0, 1));
  await cluster.kill(gone);
  const other = await cluster.add('c');
  cluster.workers = 0;
  await cluster.publishMembers();
  await cluster.append(donor, singles(1, 1));
  await cluster.append(other, singles(2, 1));
  expect((await cluster.claim(donor))?.range).toEqual([1, 2]);
});
