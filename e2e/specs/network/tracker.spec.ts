// Seven groups on two servers. With four neighbours each, some are reachable only through the
// tracker.
import { test, type Page } from '@playwright/test';
import {
  collectJobResults,
  expect,
  openProfile,
  submitRange,
  waitingCode,
} from '../../harness/cluster.ts';
import { donate, type Profile } from '../../harness/profile.ts';
import { openMultiServerSite } from '../../harness/multi-server-site.ts';

// In CI, integration/tracker.test.ts and data-across-groups.test.ts find distant groups, and
// multi-server.spec.ts kills a server.
test(
  'other groups compute a job, and every group opens its results, a file and an app, and sees the whole network, after a server is killed',
  { tag: '@soak-only' },
  async () => {
    test.setTimeout(420_000);
    const site = await openMultiServerSite(2, { GROUP_PEERS_MAX: '1' });
    const profiles: Profile[] = [];
    try {
      const pages: Page[] = [];
      while (pages.length < 7) {
        const profile = await openProfile();
        profiles.push(profile);
        pages.push(await profile.tab(`${site.url}/network`));
      }
      const [host, ...visitors] = pages as [Page, ...Page[]];
      await donate(host);
      const counter = 'export const onCall = (_, state) => (state.count = (state.count ?? 0) + 1)';
      const hostApp = () =>
        host.evaluate(
          async (code) => (await globalThis.lull.host(code, { replicas: 1, access: 'anybody' })).id,
          counter,
        );
      const [before, after] = [await hostApp(), await hostApp()];
      const callFromAll = async (app: string) =>
        new Set(
          await Promise.all(
            visitors.map((page) => page.evaluate((id) => globalThis.lull.app(id).call(null), app)),
          ),
        );
      expect(await callFromAll(before)).toEqual(new Set([1, 2, 3, 4, 5, 6]));

      // So far only the host has announced anything.
      const metrics = await Promise.all(
        site.servers.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()),
      );
      const hostServer =
        site.servers[metrics.findIndex((lines) => /^lull_tracker_keys [1-9]/m.test(lines))]!;

      for (const page of visitors) await donate(page);
      const text = 'stored in one group\n'.repeat(10_000);
      const store = (name: string) =>
        host.evaluate(
          ([content, title]) => globalThis.lull.put(new Blob([content]), { name: title }),
          [text, name] as const,
        );
      const items = 60;
      const openEverywhere = async (job: string) => {
        const file = await store(`${job}.txt`);
        const open = async (page: Page) => {
          const { results } = await collectJobResults(page, job);
          expect(results.map((result) => 'value' in result && result.value)).toEqual(
            Array.from({ length: items }, (_, item) => 2 * item),
          );
          expect(
            await page.evaluate(async (ref) => (await globalThis.lull.get(ref)).text(), file),
          ).toBe(text);
        };
        await Promise.all(pages.map(open));
      };
      // The job's home has no donor, so other groups must find it.
      await visitors[0]!.evaluate(() => globalThis.lull.donate(false));
      const during = await submitRange(visitors[0]!, 'During', waitingCode(100), items);

      await hostServer.kill();
      expect(await callFromAll(after)).toEqual(new Set([1, 2, 3, 4, 5, 6]));
      await openEverywhere(during);
      for (const page of visitors) await page.evaluate(() => globalThis.lull.donate(false));

      await submitRange(host, 'Seen from afar', waitingCode(20_000), 10);
      const page = visitors.at(-1)!;
      const totals = page.getByRole('region', { name: 'Totals' }).getByRole('definition');
      // Each of the seven groups has to report to the tracker before the page's next poll.
      await expect(totals).toHaveText(['1', '1', '1', '1'], { timeout: 45_000 });
      await expect(page.getByRole('heading', { level: 1 })).toContainText('in 7 groups');
      const network = page.getByRole('region', { name: 'Groups', exact: true });
      await network.getByRole('row').filter({ hasText: '1 / 1' }).getByRole('button').click();
      const card = page.getByRole('region', { name: 'Selected group' });
      await expect(card).toContainText(await host.evaluate(() => globalThis.lull.self.name));
      await expect(card.getByRole('link', { name: 'Seen from afar' })).toBeVisible();
    } finally {
      await Promise.allSettled(profiles.map((profile) => profile.close()));
      await site.close();
    }
  },
);
