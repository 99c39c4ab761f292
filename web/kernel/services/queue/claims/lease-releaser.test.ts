import { describe, expect, it } from 'vitest';
import type { RecordId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { leaseMs, suspectAfterMs } from '../../../../protocol/limits.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import { QueueCluster, type QueueTab } from '../../../testing/queue-cluster.ts';

/** Virtual milliseconds until `by` is granted the part at this holder. */
async function grantedAfter(
  cluster: QueueCluster,
  by: QueueTab,
  at: QueueTab,
  record: RecordId,
): Promise<number> {
  const began = cluster.clock.now();
  const ask = () =>
    by.dispatcher.bus('test').ask(queueContract.acquireLock, { record }, { peer: at.peer });
  while (!unwrap(await cluster.clock.finish(ask())).body.granted) await cluster.clock.advance(100);
  return cluster.clock.now() - began;
}

async function claimed() {
  const cluster = await QueueCluster.of('abcdef');
  const [owner, other, holder] = cluster.tabs as [QueueTab, QueueTab, QueueTab];
  unwrap(await cluster.append(owner, [[0, 10]]));
  const claim = (await cluster.claim(owner))!;
  await cluster.clock.advance(100);
  return { cluster, owner, other, holder, claim };
}

describe('a lease released while its holder is away', () => {
  it('ends soon after the holder returns, without waiting for expiry', async () => {
    const { cluster, owner, other, holder, claim } = await claimed();
    await cluster.kill(holder);
    await cluster.end(owner, claim, 'release');
    await cluster.clock.advance(leaseMs / 2);
    const back = await cluster.add(holder.name, holder.storage);
    await cluster.publishMembers();
    expect(await grantedAfter(cluster, other, back, claim.record)).toBeLessThan(leaseMs / 4);
    expect(cluster.bugs).toEqual([]);
  });

  it('does not affect a later lease of the same owner', async () => {
    const { cluster, owner, other, holder, claim } = await claimed();
    await cluster.kill(holder);
    await cluster.end(owner, claim, 'release');
    const again = (await cluster.claim(owner))!;
    const back = await cluster.add(holder.name, holder.storage);
    await cluster.publishMembers();
    expect(await grantedAfter(cluster, owner, back, claim.record)).toBeLessThan(100);
    await cluster.clock.advance(leaseMs / 2);
    const asked = other.dispatcher
      .bus('test')
      .ask(queueContract.acquireLock, { record: again.record }, { peer: back.peer });
    expect(unwrap(await cluster.clock.finish(asked)).body).toMatchObject({
      granted: false,
      owner: owner.peer,
    });
  });
});

describe('a reloaded holder', () => {
  it('keeps its records while its ledger loads, and drops them soon if the job is unknown', async () => {
    const { cluster, holder, claim } = await claimed();
    await cluster.kill(holder);
    const back = await cluster.add(holder.name, holder.storage, 'leader', false);
    await cluster.publishMembers();
    const kept = async () => unwrap(await back.storage.keys('records', ''));
    await cluster.clock.advance(180_000);
    expect(await kept()).toEqual([claim.record]);
    back.ledger.publish('jobs', { jobs: [] });
    await cluster.clock.advance(180_000);
    expect(await kept()).toEqual([]);
  });

  it('frees the lease of an owner that has left, once that owner would have been seen', async () => {
    const { cluster, owner, other, holder, claim } = await claimed();
    await cluster.kill(owner);
    await cluster.kill(holder);
    const back = await cluster.add(holder.name, holder.storage);
    await cluster.publishMembers();
    const took = await grantedAfter(cluster, other, back, claim.record);
    expect(took).toBeGreaterThan(suspectAfterMs / 2);
    expect(took).toBeLessThan(2 * suspectAfterMs);
  });

  it('frees the leases of its own previous page', async () => {
    const { cluster, owner, claim } = await claimed();
    await cluster.kill(owner);
    const back = await cluster.add(owner.name, owner.storage);
    await cluster.publishMembers();
    expect(back.peer).not.toBe(owner.peer);
    expect(await grantedAfter(cluster, back, back, claim.record)).toBeLessThan(100);
    // Reload again: the last page counts, not the first.
    await cluster.kill(back);
    const again = await cluster.add(owner.name, owner.storage);
    await cluster.publishMembers();
    expect(await grantedAfter(cluster, again, again, claim.record)).toBeLessThan(100);
  });

  it('frees the leases of an earlier page when the last one claimed nothing', async () => {
    const { cluster, owner, claim } = await claimed();
    await cluster.kill(owner);
    await cluster.kill(await cluster.add(owner.name, owner.storage));
    const last = await cluster.add(owner.name, owner.storage);
    await cluster.publishMembers();
    expect(await grantedAfter(cluster, last, last, claim.record)).toBeLessThan(100);
  });

  it('keeps the lease of a live member', async () => {
    const { cluster, owner, other, holder, claim } = await claimed();
    await cluster.kill(holder);
    const back = await cluster.add(holder.name, holder.storage);
    await cluster.publishMembers();
    await cluster.clock.advance(3 * suspectAfterMs);
    const asked = other.dispatcher
      .bus('test')
      .ask(queueContract.acquireLock, { record: claim.record }, { peer: back.peer });
    expect(unwrap(await cluster.clock.finish(asked)).body).toMatchObject({
      granted: false,
      owner: owner.peer,
    });
  });
});
