// Teams: members join by link, donate in the team's name, and see their signed total.
import type { Page } from '@playwright/test';
import { collectJobResults, expect, submitRange, test } from './harness/cluster.ts';
import { donate, waitForMembers } from './harness/profile.ts';

const team = (page: Page) => page.getByRole('region', { name: 'Team' });

test("a team is created, joined by link and left, and shows exactly its members' contributions", async ({
  cluster,
}) => {
  const [maker, stranger] = [await cluster.join('/usage'), await cluster.join()];
  await maker.profile.context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await team(maker.page).getByLabel('Create a team').fill('Night owls');
  await team(maker.page).getByRole('button', { name: 'Create', exact: true }).click();
  await expect(team(maker.page)).toContainText('This team has not donated yet');
  await team(maker.page).getByRole('button', { name: 'Invite' }).click();
  await maker.page.getByRole('button', { name: 'Copy team link' }).click();
  const link = await maker.page.evaluate(() => navigator.clipboard.readText());
  await maker.page.getByRole('button', { name: 'Close' }).click();

  const friend = await cluster.profile();
  const page = await friend.tab(link);
  // The key does not stay in the address.
  expect(new URL(page.url()).hash).toBe('');
  await expect(page.getByLabel('Team name')).toHaveValue('Night owls');
  await page.getByRole('button', { name: 'Join the team' }).click();
  await expect(team(page)).toContainText('Your team: Night owls');

  const donors = [maker.page, page, stranger.page];
  await Promise.all(donors.map((each) => waitForMembers(each, 3)));
  await Promise.all(donors.map((each) => donate(each)));
  const items = 300;
  const code =
    'export default (n) => { const end = performance.now() + 30; while (performance.now() < end); return n; };';
  const job = await submitRange(stranger.page, 'For owls', code, items);
  expect((await collectJobResults(stranger.page, job)).state).toBe('done');

  // Both members see the same totals, which match the ledger exactly.
  const expected = await stranger.page.evaluate(
    async ([id, owls]) => {
      const { contributors } = await globalThis.lull.job(id)!.overview();
      return contributors
        .filter(({ identity }) => owls.includes(identity))
        .reduce((sum, each) => sum + each.items, 0);
    },
    [
      job,
      await Promise.all(
        [maker.page, page].map((each) =>
          each.evaluate(() => globalThis.lull.self.identity as string),
        ),
      ),
    ] as const,
  );
  expect(expected).toBeGreaterThan(0);
  expect(expected).toBeLessThan(items);
  for (const each of [maker.page, page]) {
    await expect(team(each)).toContainText(
      new RegExp(`Together you contributed ${expected} items in \\d+ parts to 1 job\\.`),
    );
    await expect(team(each).getByRole('row')).toHaveCount(3);
  }

  await team(page).getByRole('button', { name: 'Leave team' }).click();
  await expect(team(page)).toContainText('You left Night owls');
  const alone = await submitRange(stranger.page, 'For nobody', code, items);
  expect((await collectJobResults(stranger.page, alone)).state).toBe('done');
  await team(page).getByRole('button', { name: 'Undo' }).click();
  // Work donated in between is credited only to the donor, not to the team.
  await expect(team(page).getByRole('row', { name: '(you)' }).getByRole('cell').last()).toHaveText(
    '1',
  );
  await expect(team(page)).toContainText(/to 2 jobs\./);
});
