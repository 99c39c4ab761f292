// Every page passes axe in light and dark mode, and covers or cuts off no control, even on a phone.
import type { Page } from 'playwright';
import { createAccessibilityChecker } from '../../harness/accessibility.ts';
import { hostSample, typeCall } from '../../harness/app-pages.ts';
import { expect, test } from '../../harness/cluster.ts';
import { writeCode } from '../../harness/code-editor.ts';
import { goTo } from '../../harness/navigation.ts';
import { donate } from '../../harness/profile.ts';

/** Has no place where a line could break. */
const longWord = 'long_'.repeat(24);
const longComment = `// ${longWord}\n`.repeat(40);
const code = `${longComment}export default (n, task) => {
  if (n === 3) { task.log('about to fail'); throw new RangeError('No room at ' + n); }
  if (n === 5) throw new TypeError('Of another kind: ${longWord}');
  return { n, root: Math.sqrt(n), note: '${longWord}' };
};`;
const reduce = `export default (values) => ({
  heatmap: { x: [0, 1], y: [0, 1], values: [[0, 1], [1, 0]], xLabel: 'across', yLabel: 'up' },
  lines: { x: values.map((v) => v.n), series: [{ name: 'root', y: values.map((v) => v.root) }], xLabel: 'n', yLabel: 'root' },
});`;

test('every page passes axe in light and dark mode, and shows its controls at both widths', async ({
  cluster,
}) => {
  const { page } = await cluster.join();
  const { look, wrong } = await createAccessibilityChecker(page);
  // Before and after the user consents to donating.
  await expect(page.getByRole('button', { name: 'Start donating' })).toBeVisible();
  await look('/ for a newcomer');
  await donate(page);
  const ids = await page.evaluate(
    async (spec) => {
      const failing = await globalThis.lull.submit({
        name: 'Some fail',
        code: spec.code,
        inputs: { range: [0, 40] },
      });
      const whole = await globalThis.lull.submit({
        name: `Drawn ${spec.longWord}`,
        purpose: { text: spec.longWord },
        code: spec.code.replaceAll('n === ', 'n < 0 && n === '),
        reduce: spec.reduce,
        inputs: { range: [0, 40] },
      });
      const text = await globalThis.lull.put('some text', {
        name: `${spec.longWord}.txt`,
        type: 'text/plain',
      });
      await Promise.all([failing.done, whole.done]);
      return [failing.id, whole.id, text.object];
    },
    { code, reduce, longWord },
  );
  for (const path of [
    '/',
    '/jobs',
    '/samples',
    '/examples',
    '/help',
    '/network',
    '/data',
    '/usage',
    '/settings',
    '/no/such/page',
  ]) {
    await goTo(page, path);
    await expect(page.getByRole('heading', { level: 1 })).toBeVisible();
    await look(path);
  }
  await goTo(page, `/data/${ids[2]}`);
  await expect(page.getByRole('heading', { name: `${longWord}.txt` })).toBeVisible();
  await look('an object');
  await goTo(page, '/jobs/new');
  await page.getByRole('button', { name: 'Monte Carlo' }).click();
  await expect(page.getByLabel('Reduce')).toHaveAttribute('contenteditable', 'true');
  await page.getByLabel('Name', { exact: true }).fill(longWord);
  for (const label of ['Code', 'Arguments', 'Reduce step'])
    await writeCode(page, longComment, label);
  await page
    .getByLabel('Shared files', { exact: true })
    .setInputFiles({ name: `${longWord}.txt`, mimeType: 'text/plain', buffer: Buffer.from('a') });
  await page.getByText('Limits, priority, retention').click();
  await look('/jobs/new');
  await goTo(page, `/jobs/${ids[0]}`);
  await expect(page.getByRole('cell', { name: 'Error: No room at 3' })).toBeVisible();
  await page.getByText('Code and arguments').click();
  await expect(page.getByText('Of another kind').first()).toBeVisible();
  await page.getByText('More', { exact: true }).click();
  await page.getByRole('row').getByRole('button', { name: '0', exact: true }).click();
  await expect(page.getByLabel('Item 0')).toBeVisible();
  await look('a job with failures');
  await goTo(page, `/jobs/${ids[1]}`);
  await expect(page.getByRole('img', { name: /^up by across/ })).toBeVisible();
  await page.getByRole('tab', { name: 'Histogram' }).click();
  await expect(page.getByRole('img', { name: /^Histogram of/ })).toBeVisible();
  await look('a job that is drawn');
  await goTo(page, '/');
  await page.getByRole('button', { name: 'View Some fail' }).click();
  await expect(page.getByRole('dialog').getByText('export default')).toBeVisible();
  await look('what runs here, looked at');
  await page.keyboard.press('Escape');
  await lookAtApps(page, look);
  expect(wrong).toEqual([]);
});

async function lookAtApps(page: Page, look: (where: string) => Promise<void>): Promise<void> {
  await page.evaluate(() => globalThis.lull.donate(false));
  await goTo(page, '/apps/new?from=program');
  await expect(page.getByText('No donor in this group is free')).toBeVisible();
  await look('a new app');
  await donate(page);
  await hostSample(page, 'SQL database');
  await typeCall(page, 'select nothing');
  await expect(
    await typeCall(page, "select 1 as id, 'tea' as drink union select 2, null"),
  ).toContainText('2 rows');
  await page.getByText('open to anybody').click();
  await page.getByText('Code and upgrade').click();
  await expect(page.getByLabel('Code', { exact: true })).toHaveAttribute('contenteditable', 'true');
  await look('the SQL sample');
  await page.getByLabel('Only people I invite').check();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Allowed callers').click();
  await page.getByLabel('Invitee').fill('Guest');
  await page.getByRole('button', { name: 'Invite' }).click();
  await expect(page.getByText('#credential=')).toBeVisible();
  await page.keyboard.press('Escape');
  await look('invitations');
  await hostSample(page, 'Whiteboard');
  await page.getByRole('img', { name: 'A board' }).click();
  await look('the whiteboard');
  await goTo(page, '/apps');
  await expect(page.getByRole('link', { name: 'Whiteboard' })).toBeVisible();
  await look('/apps');
  await goTo(page, '/apps/new');
  await expect(page.getByLabel('Code', { exact: true })).toHaveAttribute('contenteditable', 'true');
  await writeCode(page, longComment);
  await look('own code');
  await goTo(page, '/');
  await expect(page.getByRole('button', { name: 'Never run Whiteboard' })).toBeVisible();
  await look('kept apps');
  await page.setViewportSize({ width: 360, height: 740 });
  await expect(page.getByRole('link', { name: 'Settings' })).toBeInViewport({ ratio: 1 });
}
