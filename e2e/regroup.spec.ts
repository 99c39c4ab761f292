// Groups of real tabs that lose their server, and groups that shrink and merge.
import { test } from '@playwright/test';
import type { Page } from 'playwright';
import { bridgeOrder } from '../web/kernel/lib/distributed/group-rings.ts';
import { groupId, type PeerId } from '../web/kernel/lib/ids.ts';
import { bridgesPerNeighbour } from '../web/kernel/limits.ts';
import {
  collectJobResults,
  waitForCommitted,
  expect,
  openCluster,
  submitRange,
  waitingCode,
  type Cluster,
  type Peer,
} from './harness/cluster.ts';
import { partitionTabs, healPartition, enablePartitioning } from './harness/network-partition.ts';
import { donate } from './harness/profile.ts';

const groupOf = async (page: Page) =>
  groupId(await page.evaluate(() => globalThis.lull.self.group));
const peerOf = (page: Page) => page.evaluate(() => globalThis.lull.self.peer);

/** Opens `count` tabs that fill a group of their own. */
async function groupOfTabs(cluster: Cluster, count: number): Promise<Peer[]> {
  const open = async (): Promise<Peer> => {
    const profile = await cluster.profile();
    await enablePartitioning(profile);
    return { profile, page: await profile.tab(`${cluster.server.url}/network`) };
  };
  const peers = await Promise.all(Array.from({ length: count }, open));
  for (const { page } of peers)
    await page.waitForFunction((wanted) => globalThis.lull.peers().length === wanted, count, {
      timeout: 60_000,
    });
  return peers;
}

/** The bridges from this group to the other, as `page` sees them, sorted by id. */
const bridgesSeen = (page: Page): Promise<string[]> =>
  page.evaluate(() =>
    [...new Set(globalThis.lull.groups()[1]?.bridges.map(({ here }) => here) ?? [])].toSorted(),
  );

const hasLink = (page: Page, to: string): Promise<boolean> =>
  page.evaluate(
    (peer) => globalThis.lull.peers().some((other) => other.peer === peer && other.rttMs !== null),
    to,
  );

test(
  'without the server, members replace a dead bridge and restore a lost link',
  { tag: '@alone' },
  async () => {
    test.setTimeout(400_000);
    const { cluster, close } = await openCluster({ GROUP_PEERS_MAX: '4' }, 'shared');
    try {
      const here = await groupOfTabs(cluster, 4);
      const there = await groupOfTabs(cluster, 4);
      const [groupHere, groupThere] = await Promise.all([
        groupOf(here[0]!.page),
        groupOf(there[0]!.page),
      ]);
      expect(groupHere).not.toBe(groupThere);
      /**
       * The bridges that the election picks among `peers`. The first tab to join is a temporary
       * bridge until they take over.
       */
      const elected = (peers: readonly PeerId[]) =>
        bridgeOrder(groupHere, groupThere, peers).slice(0, bridgesPerNeighbour).toSorted();
      for (const side of [here, there]) {
        const due = elected(await Promise.all(side.map(({ page }) => peerOf(page))));
        for (const { page } of side)
          await expect.poll(() => bridgesSeen(page), { timeout: 90_000 }).toEqual(due);
      }
      const [watcher] = here as [Peer];
      const ids = await Promise.all(here.map(({ page }) => peerOf(page)));
      const linked = () => Promise.all(ids.slice(1).map((peer) => hasLink(watcher.page, peer)));
      await expect.poll(linked, { timeout: 60_000 }).toEqual([true, true, true]);

      await cluster.server.kill();
      await expect(
        watcher.page.getByText(/^The server that introduces tabs cannot be reached/),
      ).toBeVisible({ timeout: 60_000 });

      // A bridge dies, and the next one replaces it, over a new link to the other group.
      const deadAt = ids.findIndex((peer, at) => at > 0 && elected(ids).includes(peer));
      await here[deadAt]!.profile.kill();
      const killedAt = performance.now();
      await expect
        .poll(() => bridgesSeen(watcher.page), { timeout: 120_000 })
        .toEqual(elected(ids.filter((_, at) => at !== deadAt)));
      console.log(
        `without the server another bridge ${((performance.now() - killedAt) / 1000).toFixed(1)} s after one was killed`,
      );

      // Two members lose their link for a while, and reconnect through the third.
      const otherAt = ids.findIndex((_, at) => at > 0 && at !== deadAt);
      await partitionTabs([watcher.page], [here[otherAt]!.page]);
      await expect
        .poll(() => hasLink(watcher.page, ids[otherAt]!), { timeout: 30_000 })
        .toBe(false);
      await healPartition([watcher.page, here[otherAt]!.page]);
      const healedAt = performance.now();
      await expect
        .poll(() => hasLink(watcher.page, ids[otherAt]!), { timeout: 120_000 })
        .toBe(true);
      console.log(
        `a link again ${((performance.now() - healedAt) / 1000).toFixed(1)} s after its cut was healed`,
      );
    } finally {
      await close();
    }
  },
);

test('two shrinking groups merge, and a running job continues', async () => {
  test.setTimeout(400_000);
  const items = 320;
  const { cluster, close } = await openCluster({ GROUP_PEERS_MAX: '4' }, 'shared');
  try {
    const large = await groupOfTabs(cluster, 4);
    const small = await groupOfTabs(cluster, 2);
    const [submitter, donor] = small as [Peer, Peer];
    await Promise.all([...large, donor].map(({ page }) => donate(page)));
    const [groupBefore, other] = [await groupOf(submitter.page), await groupOf(large[0]!.page)];
    expect(groupBefore).not.toBe(other);
    const job = await submitRange(submitter.page, 'Merged', waitingCode(400), items);
    await waitForCommitted(submitter.page, job, 5, 120_000);
    // Two of six tabs are left, in separate groups, which the directory merges.
    await Promise.all([...large.slice(1), donor].map(({ profile }) => profile.kill()));
    const [last] = large as [Peer];
    await expect
      .poll(async () => (await groupOf(submitter.page)) === (await groupOf(last.page)), {
        timeout: 180_000,
      })
      .toBe(true);
    const atMerge = await submitter.page.evaluate(
      (id) => globalThis.lull.job(id)!.progress.committed,
      job,
    );
    console.log(`made one group with ${atMerge} of ${items} items done`);
    expect(atMerge).toBeLessThan(items);
    for (const { page } of [submitter, last])
      await page.waitForFunction(() => globalThis.lull.peers().length === 2, undefined, {
        timeout: 60_000,
      });
    await waitForCommitted(submitter.page, job, items, 300_000).catch(async (error: unknown) => {
      console.log(
        JSON.stringify(
          await submitter.page.evaluate((id) => globalThis.lull.job(id)!.standing(), job),
        ),
      );
      throw error;
    });
    const { state, results } = await collectJobResults(submitter.page, job);
    expect(state).toBe('done');
    expect(results.map((result) => ('value' in result ? result.value : result.error))).toEqual(
      Array.from({ length: items }, (_, index) => index * 2),
    );
  } finally {
    await close();
  }
});
