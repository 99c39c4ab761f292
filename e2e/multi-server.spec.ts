// A site of three servers: one is killed, one is upgraded, and Redis goes away, while jobs run and
// tabs join.
import { test, type Page } from '@playwright/test';
import {
  collectJobResults,
  waitForCommitted,
  expect,
  submitRange,
  waitingCode,
} from './harness/cluster.ts';
import { donate, Profile, waitForMembers } from './harness/profile.ts';
import { openMultiServerSite } from './harness/multi-server-site.ts';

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
  { tag: '@alone' },
  async () => {
    test.setTimeout(300_000);
    const site = await openMultiServerSite(3);
    const profiles: Profile[] = [];
    const open = async () => {
      const profile = await Profile.open({ browser: 'shared' });
      profiles.push(profile);
      return profile.tab(`${site.url}/network`);
    };
    /** Opens a new tab, and waits until it sees `members` tabs, including itself. */
    const joins = async (members: number, when: string): Promise<Page> => {
      const beganAt = performance.now();
      const page = await open();
      const openedAt = performance.now();
      await waitForMembers(page, members, 40_000);
      const seconds = (from: number, to: number) => ((to - from) / 1_000).toFixed(1);
      console.log(
        `${when}: a new page is up after ${seconds(beganAt, openedAt)} s, and knows its group ${seconds(openedAt, performance.now())} s later`,
      );
      return page;
    };
    try {
      const tabs = await Promise.all([open(), open(), open(), open()]);
      const [submitter, ...donors] = tabs as [Page, Page, Page, Page];
      await Promise.all(donors.map((page) => donate(page)));
      await Promise.all(tabs.map((page) => waitForMembers(page, 4)));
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
      const job = await submitRange(submitter, 'Runs on', waitingCode(200), 600);
      await waitForCommitted(submitter, job, 20);

      await joins(5, 'all servers there');
      await site.servers[0]!.kill();
      await joins(6, 'one server of three killed');
      await site.servers[1]!.stop();
      await joins(7, 'another one stopped for its upgrade');
      await Promise.all([site.servers[0]!.restart(), site.servers[1]!.restart()]);
      await joins(8, 'both back');
      await site.redis.stop();
      // Its server may have no other clients, in which case the tab waits.
      const late = await open();
      await site.redis.restart();
      const backAt = performance.now();
      await waitForMembers(late, 9, 40_000);
      console.log(
        `a tab opened without Redis knows its group ${((performance.now() - backAt) / 1_000).toFixed(1)} s after Redis is back`,
      );
      await joins(10, 'with Redis again');

      expect(await Promise.all(tabs.map(fewestLinks))).toEqual(links);
      const { state, results } = await collectJobResults(submitter, job);
      expect(state).toBe('done');
      expect(results).toMatchObject(
        Array.from({ length: 600 }, (_, index) => ({ index, value: index * 2 })),
      );
    } finally {
      await Promise.allSettled(profiles.map((profile) => profile.close()));
      await site.close();
    }
  },
);
