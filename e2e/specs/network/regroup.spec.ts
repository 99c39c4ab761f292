// Groups of real tabs that lose their server, and groups that shrink and merge.
import type { Page } from 'playwright';
import {
  waitForCommitted,
  expect,
  finishRange,
  submitOpenRange,
  test,
  waitingCode,
  type Cluster,
  type Peer,
} from '../../harness/cluster.ts';
import {
  partitionTabs,
  healPartition,
  enablePartitioning,
} from '../../harness/network-partition.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

test.use({ serverEnv: { GROUP_PEERS_MAX: '3', MERGE_AFTER_SECONDS: '3' } });

const groupOf = ({ page }: Peer) => page.evaluate(() => globalThis.lull.self.group);

/** Opens `count` tabs that fill a group of their own. */
async function groupOfTabs(cluster: Cluster, count: number): Promise<Peer[]> {
  const open = async (): Promise<Peer> => {
    const profile = await cluster.profile();
    await enablePartitioning(profile);
    return { profile, page: await profile.tab(`${cluster.server.url}/network`) };
  };
  const peers = await Promise.all(Array.from({ length: count }, open));
  await Promise.all(peers.map(({ page }) => waitForMembers(page, count)));
  return peers;
}

const hasLink = (page: Page, to: string): Promise<boolean> =>
  page.evaluate(
    (peer) => globalThis.lull.peers().some((other) => other.peer === peer && other.rttMs !== null),
    to,
  );

test('without the server, two members restore their link through a third', async ({ cluster }) => {
  const [one, other, third] = (await groupOfTabs(cluster, 3)).map(({ page }) => page) as [
    Page,
    Page,
    Page,
  ];
  const link = async (from: Page, to: Page, isUp: boolean) => {
    const peer = await to.evaluate(() => globalThis.lull.self.peer);
    await expect.poll(() => hasLink(from, peer), { timeout: 120_000 }).toBe(isUp);
  };
  await Promise.all([link(one, other, true), link(one, third, true), link(other, third, true)]);
  await cluster.server.kill();
  await expect(one.getByText(/^The server that introduces tabs cannot be reached/)).toBeVisible({
    timeout: 60_000,
  });
  await partitionTabs([one], [other]);
  await link(one, other, false);
  await healPartition([one, other]);
  await link(one, other, true);
});

// In CI, integration/groups.test.ts merges them in virtual time.
test(
  'two shrinking groups merge, and a running job continues',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const [last, ...leaving] = (await groupOfTabs(cluster, 3)) as [Peer, ...Peer[]];
    const submitter = await cluster.join();
    await donate(last.page);
    expect(await groupOf(submitter)).not.toBe(await groupOf(last));
    const job = await submitOpenRange(submitter.page, 'Merged', waitingCode(20), 20);
    await waitForCommitted(submitter.page, job, 5, 120_000);
    // Two tabs are left, in separate groups, which the directory merges.
    await Promise.all(leaving.map(({ profile }) => profile.kill()));
    await expect
      .poll(async () => (await groupOf(submitter)) === (await groupOf(last)), { timeout: 120_000 })
      .toBe(true);
    await finishRange(submitter.page, job);
  },
);
