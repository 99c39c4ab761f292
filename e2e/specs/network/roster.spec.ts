// Tests a teacher's Network page, with a class of real tabs in several groups.
import { createAccessibilityChecker } from '../../harness/accessibility.ts';
import { expect, submitRange, test, waitForCommitted } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';

test.use({ serverEnv: { GROUP_PEERS_MAX: '2' } });

/**
 * The job's code is six times slower in a browser with this harmless setting. A variable cannot
 * mark the slow donor, because an idle sandbox is replaced.
 */
const slowBrowser = { extraArgs: ['--js-flags=--stack-trace-limit=11'] };
const code = `export default async (item) => {
  await new Promise((resolve) => setTimeout(resolve, Error.stackTraceLimit === 11 ? 600 : 100));
  return item * 2;
};`;

test('the page names the donor that is slow and the one that has paused, and shows another leaving', async ({
  cluster,
}) => {
  const { page } = await cluster.join('/network');
  const slow = await cluster.donor(slowBrowser);
  await waitForCommitted(page, await submitRange(page, 'Class', code, 5_000), 1);
  const leaving = await cluster.donor();
  const { page: amira } = await cluster.join('/settings');
  await amira.getByLabel('Display name').fill('<b>Amira</b>');
  await amira.getByRole('button', { name: 'Save', exact: true }).click();
  await donate(amira);
  const [slowName, leavingName] = await Promise.all(
    [slow, leaving].map((donor) => donor.page.evaluate(() => globalThis.lull.self.name)),
  );

  await expect(page.getByRole('heading', { level: 1 })).toHaveText(
    '4 machines work together in 2 groups',
  );
  await expect(page.locator('.whereabouts')).toContainText('4 machines');
  const rowOf = (name: string) =>
    page.getByRole('region', { name: 'Peers' }).getByRole('row').filter({ hasText: name });
  await expect(rowOf('“<b>Amira</b>”')).toContainText(/× \(0\.\d+ s per item\)Chrome/, {
    timeout: 60_000,
  });
  await expect(rowOf(slowName!)).toContainText('slow', { timeout: 60_000 });
  // A phone has no column for the speed, so the mark must show there.
  const size = page.viewportSize()!;
  await page.setViewportSize({ width: 390, height: 844 });
  await expect(rowOf(slowName!).getByText('slow', { exact: true })).toBeVisible();
  await page.setViewportSize(size);

  await amira.getByRole('link', { name: 'Donate' }).first().click();
  await amira
    .getByRole('button', { name: /^Pause/ })
    .first()
    .click();
  await leaving.page.close();
  await expect(rowOf('Amira')).toContainText('pausedThis donor has been paused by its owner.');
  await expect(rowOf(leavingName!)).toContainText('left');
  await expect(page.getByRole('region', { name: 'History' })).toContainText(`${leavingName} left.`);

  await page.reload();
  await expect(rowOf(leavingName!)).toContainText('left');
  await expect(page.getByRole('img', { name: /^Last hour: up to (?!0 )/ })).toBeVisible();
  const { look, wrong } = await createAccessibilityChecker(page);
  await look('a class');
  expect(wrong).toEqual([]);
});
