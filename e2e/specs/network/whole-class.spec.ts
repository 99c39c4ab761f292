// Tests a pool that works in rounds, on more real peers than a group of the default size holds.
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import { groupPeersMax } from '../../../web/protocol/limits.ts';
import { expect, openCluster } from '../../harness/cluster.ts';
import { openDonorWith, runRounds } from '../../harness/pool-rounds.ts';
import { lull, test } from '../../harness/shell.ts';

/** Gateways fill the rest of the first group. With CLASS_TABS=24, all peers are tabs. */
const tabsInFirstGroup = Number(process.env['CLASS_TABS'] ?? 3);
const tabsInSecondGroup = 3;

test('an iterating pool uses the donors of both groups @soak @soak-only', async ({ shell }) => {
  // The peers saturate two cores, on which the test can take more than five minutes.
  test.setTimeout(900_000);
  const { cluster, close } = await openCluster();
  const { url } = cluster.server;
  const several = <T>(length: number, open: (n: number) => Promise<T>) =>
    Promise.all(Array.from({ length }, (_, n) => open(n)));
  const openTab = () => openDonorWith(1, cluster);
  const startGateway = (n: number) =>
    shell
      .start(lull('gateway', '--url', url), { XDG_CONFIG_HOME: join(shell.folder, `${n}`) })
      .prints('The gateway is at');
  try {
    const began = performance.now();
    const [first] = await Promise.all([
      several(tabsInFirstGroup, openTab),
      several(groupPeersMax - tabsInFirstGroup, startGateway),
    ]);
    const second = await several(tabsInSecondGroup, openTab);
    // The server may split the first group, if a busy machine makes some peers seem far away.
    const peersSeenBy = (tab: Page) =>
      tab.evaluate(() => globalThis.lull.groups().flatMap(({ members }) => members).length);
    for (const tab of [...first, ...second])
      await expect
        .poll(() => peersSeenBy(tab), { timeout: 120_000 })
        .toBe(groupPeersMax + tabsInSecondGroup);
    console.log(`All peers joined in ${Math.round((performance.now() - began) / 1_000)} s.`);

    const rounds = await runRounds(url, Array<string>(15).fill(`${2 * tabsInSecondGroup}x3`));
    console.log(`Rounds took ${rounds.map(({ seconds }) => seconds.toFixed(1)).join(', ')} s.`);
    for (const tabs of [first, second]) {
      const items = await Promise.all(
        tabs.map((tab) => tab.evaluate(() => globalThis.lull.metrics().contributed.items)),
      );
      expect(items.reduce((sum, count) => sum + count)).toBeGreaterThan(15);
    }
  } finally {
    await close();
  }
});
