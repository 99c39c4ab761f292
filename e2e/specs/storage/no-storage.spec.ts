// A browser that blocks site storage: the tab still donates and computes, and explains its limits.
import { busyCode, waitForCommitted, expect, submitRange, test } from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

test('with storage blocked, a tab donates, computes and warns that its identity is temporary', async ({
  cluster,
}) => {
  const profile = await cluster.profile({ forbidsSiteData: true });
  const page = await profile.tab(cluster.server.url);
  await expect(
    page.getByText('This browser keeps no data for this site, so you get a new identity each time'),
  ).toBeVisible();
  await page.getByRole('button', { name: 'Start donating' }).click();
  await expect(page.getByRole('button', { name: 'Stop donating' })).toBeVisible();
  await donate(page);
  expect(
    await page.evaluate(() => globalThis.lull.map((n: number) => n * 2, [1, 2, 3]).values()),
  ).toEqual([2, 4, 6]);
  await page.getByRole('link', { name: 'Jobs', exact: true }).click();
  await page.getByRole('button', { name: 'New job' }).click();
  await page.getByLabel('Name', { exact: true }).fill('Typed');
  await expect(page.getByLabel('Name', { exact: true })).toHaveValue('Typed');
});

test('a tab keeps donating when the browser clears its data', async ({ cluster }) => {
  const { donors, submitter } = await cluster.donorsAndSubmitter(1, { headless: false });
  const { page } = donors[0]!;
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Storage.clearDataForOrigin', {
    origin: cluster.server.url,
    storageTypes: 'all',
  });
  await expect(page.getByRole('alert')).toContainText('The browser closed this site’s database');
  await waitForMembers(submitter.page, 2);
  const job = await submitRange(submitter.page, 'After the clearing', busyCode(1), 20);
  await waitForCommitted(submitter.page, job, 20);
  await expect(page.getByRole('button', { name: 'Stop donating' })).toBeVisible();
});
