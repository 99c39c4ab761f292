// A large table on the New job page.
import { expect, test } from '../../harness/cluster.ts';

test('a large table is read in a Worker, corrected, and submitted whole', async ({ cluster }) => {
  const { page } = await cluster.join('/jobs/new');
  const rows = Array.from(
    { length: 30_000 },
    (_, id) => `${id},a sample with a name that is long enough for two segments`,
  );
  await page.getByLabel('Name', { exact: true }).fill('Large');
  await page.getByLabel('Input type').selectOption('table');
  const buffer = Buffer.from(['id,name', ...rows].join('\n'));
  await page
    .getByLabel('Table file')
    .setInputFiles({ name: 'large.csv', mimeType: 'text/csv', buffer });
  await expect(page.getByText(/That is 30.000 items/)).toBeVisible();
  expect(page.workers().some((worker) => worker.url().includes('/tables-'))).toBe(true);
  const firstRow = page.getByRole('checkbox', { name: 'Row 2', exact: true });
  await firstRow.uncheck();
  await expect(page.getByText(/That is 29.999 items/)).toBeVisible();
  await expect(firstRow).toBeFocused();
  await page.getByRole('button', { name: 'Submit job' }).click();
  await page.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
  const ends = await page.evaluate(() => {
    const job = globalThis.lull.job(location.pathname.slice(-64))!;
    return Promise.all([job.inputs(0, 1), job.inputs(29_998, 1)]);
  });
  expect(ends).toMatchObject([[{ id: 1 }], [{ id: 29_999 }]]);
});
