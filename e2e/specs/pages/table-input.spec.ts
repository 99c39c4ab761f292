// A table exported from a spreadsheet, from the New job page to a result CSV with its columns.
import { readFile } from 'node:fs/promises';
import { expect, test } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';

test('a table is previewed, corrected with the keyboard, computed, and returned with its columns', async ({
  cluster,
}) => {
  const { page } = await cluster.join('/jobs/new');
  await donate(page);
  await page.getByLabel('Name', { exact: true }).fill('Doses');
  await page.getByLabel('Input type').focus();
  await page.keyboard.type('Table');
  await page
    .getByLabel('Input', { exact: true })
    .fill('Trial of May\n\nid;2020;dose\n007;1,234;a\n008;5,678;b\n009;9;c\nSum;15,912;\n');
  const preview = page.getByRole('region', { name: 'Table preview' });
  await expect(page.getByRole('list', { name: 'Notes on the table' })).toContainText(
    'Trial of May',
  );

  // An ambiguous format needs the user's decision, and submitting leads to that question.
  await page.getByRole('button', { name: 'Submit job' }).click();
  await expect(page.getByText('The table needs your decision')).toBeVisible();
  await page.getByRole('radio', { name: /A comma/ }).focus();
  await page.keyboard.press('Space');
  await expect(preview.getByRole('cell', { name: '1.234', exact: true })).toBeVisible();
  await expect(page.getByText('That is 3 items.')).toBeVisible();
  await page.getByLabel('Type of id').focus();
  await page.keyboard.type('numbers');
  await expect(preview.getByRole('cell', { name: '7', exact: true })).toBeVisible();
  await preview.getByRole('checkbox', { name: 'Row 6' }).focus();
  await page.keyboard.press('Space');
  await expect(page.getByText('That is 2 items.')).toBeVisible();

  const code = page.getByLabel('Code', { exact: true });
  await expect(code).toHaveAttribute('contenteditable', 'true');
  await code.click();
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.type(
    'export default (row) => { if (row.id > 7) throw new Error("too much"); return 2 * row[2020]; }',
  );
  await page.getByRole('button', { name: 'Submit job' }).press('Enter');
  await page.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
  await expect(page.getByRole('status').first()).toHaveText(/done/, { timeout: 30_000 });
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download CSV' }).click(),
  ]);
  expect(await readFile(await download.path(), 'utf8')).toBe(
    'id,2020,dose,result,error\r\n007,1.234,a,2.468,\r\n008,5.678,b,,too much\r\n',
  );
});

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
