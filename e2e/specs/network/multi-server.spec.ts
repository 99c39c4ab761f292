// A site of three servers: one is killed, one is upgraded, and Redis goes away, while jobs run and
// tabs join.
import { test, type Page } from '@playwright/test';
import {
  extendRange,
  finishRange,
  openProfile,
  waitForCommitted,
  expect,
  submitOpenRange,
  waitingCode,
} from '../../harness/cluster.ts';
import { donate, waitForMembers, type Profile } from '../../harness/profile.ts';
import { openMultiServerSite } from '../../harness/multi-server-site.ts';

/** The smallest number of linked members that the tab has seen since the first call. */
const fewestLinks = (page: Page): Promise<number> =>
  page.evaluate(() => {
    const watched = globalThis as { fewest?: number };
    const linked = () => globalThis.lull.peers().filter(({ rttMs }) => rttMs !== null).length;
    if (watched.fewest === undefined)
      setInterval(() => (watched.fewest = Math.min(watched.fewest!, linked())), 50);
    return (watched.fewest ??= linked());
  });

test(
  'jobs run and tabs join while one of three servers dies, one is upgraded and Redis goes down',
  { tag: '@soak-only' },
  async () => {
    const site = await openMultiServerSite(3);
    const profiles: Profile[] = [];
    const open = async () => {
      const profile = await openProfile();
      profiles.push(profile);
      return profile.tab(`${site.url}/network`);
    };
    try {
      const tabs = await Promise.all([open(), open(), open()]);
      const [submitter, ...donors] = tabs;
      await Promise.all(donors.map((page) => donate(page)));
      await Promise.all(tabs.map((page) => waitForMembers(page, 3)));
      const sockets = await Promise.all(
        site.servers.map(
          async ({ url }) =>
            /lull_sockets{endpoint="directory"} (\d+)/.exec(
              await (await fetch(`${url}/metrics`)).text(),
            )![1],
        ),
      );
      expect(sockets.filter((count) => count !== '0').length).toBeGreaterThan(1);
      const links = await Promise.all(tabs.map(fewestLinks));
      const job = await submitOpenRange(submitter, 'Runs on', waitingCode(20), 20);
      const newcomer = await openProfile();
      profiles.push(newcomer);
      const visit = async () => {
        await newcomer.reopen();
        return newcomer.tab(`${site.url}/network`);
      };
      const jobAdvances = async () =>
        waitForCommitted(submitter, job, await extendRange(submitter, job, 20));
      const siteWorks = () =>
        Promise.all([visit().then((page) => waitForMembers(page, 4)), jobAdvances()]);

      await site.servers[0]!.kill();
      await test.step('one server of three is killed', siteWorks);
      await site.servers[1]!.stop();
      await test.step('another one is stopped for its upgrade', siteWorks);
      await Promise.all([site.servers[0]!.restart(), site.servers[1]!.restart()]);
      await test.step('both are back', siteWorks);
      await site.redis.stop();
      // Its server may have no other clients, in which case the tab waits.
      const [late] = await Promise.all([visit(), jobAdvances()]);
      await site.redis.restart();
      await waitForMembers(late, 4);
      await test.step('Redis is back', siteWorks);

      expect(await Promise.all(tabs.map(fewestLinks))).toEqual(links);
      await finishRange(submitter, job);
    } finally {
      await Promise.allSettled(profiles.map((profile) => profile.close()));
      await site.close();
    }
  },
);
