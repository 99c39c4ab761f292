// Libraries read the browser's language too, so this needs the built site.
import { busyCode, expect, submitRange, test, waitForCommitted } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';

test('pages and charts work when the language is not a language tag', async ({ cluster }) => {
  const profile = await cluster.profile();
  await profile.context.addInitScript(() => {
    Object.defineProperty(Navigator.prototype, 'language', { get: () => 'C' });
  });
  const page = await profile.tab(cluster.server.url);
  await donate(page);
  const job = await submitRange(page, 'Odd language', busyCode(1), 20);
  await waitForCommitted(page, job, 20);
  await page.goto(`${cluster.server.url}/jobs/${job}`);
  await page.getByRole('tab', { name: 'Plot' }).click();
  await expect(page.locator('.uplot').first()).toBeVisible();
});
