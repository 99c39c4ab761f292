// A donor's control over jobs: reviewing, following, blocking and pausing them, and keeping
// receipts.
import { readFile } from 'node:fs/promises';
import { busyCode, waitForCommitted, expect, submitRange, test } from './harness/cluster.ts';
import { donate, waitForMembers } from './harness/profile.ts';

test.use({ browsers: 'shared' });

test('a donor can review, block and unblock a job, and has receipts for it', async ({
  cluster,
}) => {
  const { page } = await cluster.join();
  const submitter = await cluster.join();
  await waitForMembers(submitter.page, 2);
  await donate(page);
  const job = await submitRange(submitter.page, 'To be read', busyCode(20), 100_000);
  await waitForCommitted(submitter.page, job, 20);

  await page.getByRole('button', { name: 'View To be read' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog.getByText('while (performance.now() < end);')).toBeVisible();
  const name = await submitter.page.evaluate(() => globalThis.lull.self.name);
  await dialog.getByRole('button', { name: `Follow ${name}` }).click();
  await expect(dialog.getByRole('button', { name: `Unfollow ${name}` })).toBeVisible();
  await dialog.getByRole('button', { name: 'Never run this job' }).click();
  await expect(page.getByRole('button', { name: 'Allow again: To be read' })).toBeVisible();
  const running = () => page.evaluate(() => globalThis.lull.metrics().running.length);
  await expect.poll(running).toBe(0);
  const done = () =>
    submitter.page.evaluate((id) => globalThis.lull.job(id)!.progress.committed, job);
  const before = await done();
  await expect(page.getByText('Your settings exclude all waiting jobs')).toBeVisible();
  expect((await done()) - before).toBeLessThan(100);
  // The submitter learns why the job waits: a choice of that member excludes it, but not which
  // choice.
  await submitter.page.getByRole('link', { name: 'Jobs' }).first().click();
  await submitter.page.getByRole('link', { name: 'To be read' }).first().click();
  const why = /their owner chose not to run it/;
  await expect(submitter.page.getByText(/^No donor is working on the job/)).toHaveText(why, {
    timeout: 60_000,
  });
  const members = submitter.page.getByRole('region', { name: 'Member activity' });
  await expect(members).toHaveText(why);
  await expect(members.getByRole('row')).toHaveCount(3);

  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download receipts' }).click(),
  ]);
  const { jobs } = JSON.parse(await readFile(await download.path(), 'utf8')) as {
    jobs: { [key: string]: unknown }[];
  };
  const submittedBy = await submitter.page.evaluate(() => globalThis.lull.self.identity);
  expect(jobs).toMatchObject([{ job, name: 'To be read', submitter: { identity: submittedBy } }]);
  expect(jobs[0]!['codeHash']).toMatch(/^[0-9a-f]{64}$/);
  expect(jobs[0]!['cpuSeconds']).toBeGreaterThan(0);
  expect(jobs[0]!['resultBytes']).toBeGreaterThan(0);

  await page.getByRole('button', { name: 'Allow again: To be read' }).click();
  await waitForCommitted(submitter.page, job, before + 20);
  await expect(members).toContainText(/runs \d+ parts?/);
  // All of it survives a reload.
  await page.reload();
  await expect(page.getByRole('button', { name: `Unfollow: ${name}` })).toBeVisible();
  await expect(
    page.getByRole('region', { name: 'Donation history' }).getByText('To be read'),
  ).toBeVisible();
  await submitter.page.evaluate((id) => globalThis.lull.job(id)!.cancel(), job);
});
