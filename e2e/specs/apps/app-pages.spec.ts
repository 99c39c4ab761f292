// Hosting, calling and managing apps through the dashboard.
import { notesProgram } from '../../../worker/engines/testing/line-programs.ts';
import { createAccessibilityChecker } from '../../harness/accessibility.ts';
import { writeWhileKilling } from '../../harness/app-load.ts';
import { hostSample, pressHost, typeCall } from '../../harness/app-pages.ts';
import { expect, test } from '../../harness/cluster.ts';
import { writeCode } from '../../harness/code-editor.ts';
import { donate } from '../../harness/profile.ts';

test('two users share the SQL sample and the whiteboard, the donor sees which apps it keeps, and a compiled program is hosted from its file', async ({
  cluster,
}) => {
  const { donors, submitter } = await cluster.donorsAndSubmitter(1, { headless: false });
  const [owner, other] = [submitter.page, donors[0]!.page];
  await hostSample(owner, 'SQL database');
  await expect(
    await typeCall(owner, "create table notes (text); insert into notes values ('<b>tea</b>')"),
  ).toHaveText('1 row changed.');
  await other
    .getByRole('region', { name: 'Apps running here' })
    .getByRole('link', { name: 'SQL database' })
    .click();
  await expect((await typeCall(other, 'select * from notes')).getByRole('cell')).toHaveText(
    '<b>tea</b>',
  );
  await expect(await typeCall(other, 'select * from absent')).toContainText(
    'no such table: absent',
  );
  await owner.getByRole('button', { name: 'End', exact: true }).click();
  await owner.getByRole('button', { name: 'End app' }).click();
  await expect(other.getByRole('heading', { level: 1 })).toHaveText('“SQL database” has ended');

  await hostSample(owner, 'Whiteboard');
  await other.goBack();
  await other.getByRole('link', { name: 'Whiteboard' }).click();
  await owner.getByRole('img', { name: 'A board' }).click();
  await expect(other.getByRole('img', { name: 'A board with 1 stroke' })).toBeVisible();

  await owner.getByRole('navigation').getByRole('link', { name: 'Apps' }).click();
  await owner.getByRole('button', { name: 'A compiled program' }).click();
  await owner.getByLabel('Programs').setInputFiles({
    name: 'notes.wasm',
    mimeType: 'application/wasm',
    buffer: Buffer.from(await notesProgram()),
  });
  await owner.getByLabel('Name').fill('Notes');
  await pressHost(owner);
  for (const count of ['1', '2']) await expect(await typeCall(owner, '42')).toHaveText(count);
});

// In CI, app-page.test.tsx takes these steps, and accessibility.spec.ts checks their pages.
test(
  'a single user hosts their own code, upgrades it, invites a guest and revokes the invitation',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const { page } = await cluster.join('/apps/new');
    const owners = await createAccessibilityChecker(page);
    await owners.look('own code');
    await page.getByRole('button', { name: 'Donate while I use this machine' }).click();
    await page.waitForFunction(() => globalThis.lull.metrics().resources.donating);
    // Otherwise the donor would yield to the test run itself.
    await donate(page);
    await page.getByLabel('Name').fill('Poll');
    const id = await pressHost(page);
    await expect(await typeCall(page, 'tea')).toContainText('"tea": 1');

    await page.getByText('Code and upgrades').click();
    await writeCode(page, 'export const onCall = ;');
    await page.getByRole('button', { name: 'Upgrade' }).click();
    await expect(page.getByRole('alert')).toContainText('Line 1, column 23: Unexpected token');
    await writeCode(
      page,
      'export const onCall = (drink, votes) => votes[drink] + " for " + drink;',
    );
    await page.getByRole('button', { name: 'Upgrade' }).click();
    await expect(page.getByText('Version 2 is running')).toBeVisible();

    await page.getByText('Allowed callers').click();
    await page.getByLabel('Invitee').fill('Guest');
    await page.getByRole('button', { name: 'Invite' }).click();
    const link = await page.getByText('#credential=').innerText();
    await page.keyboard.press('Escape');
    await owners.look('invitations');
    const { page: guest } = await cluster.join(`/apps/${id}`);
    await expect(await typeCall(guest, 'tea')).toContainText(/invite/);
    await guest.goto(link);
    await expect(await typeCall(guest, 'tea')).toHaveText('1 for tea');
    await page.getByRole('button', { name: 'Revoke Guest' }).click();
    await page.getByRole('button', { name: 'Revoke invitation' }).click();
    await expect(page.getByRole('button', { name: 'Revoke Guest' })).toBeHidden();
    await expect(await typeCall(guest, 'tea')).toContainText(/invite|credential/);

    await page.getByRole('link', { name: 'Donate' }).click();
    await owners.look('kept apps');
    await page.getByRole('button', { name: 'Never run Poll' }).click();
    await expect(page.getByRole('button', { name: 'Allow again: Poll' })).toBeVisible();
    await page.close();
    await expect(guest.getByText('unhealthy')).toBeVisible({ timeout: 30_000 });
    const guests = await createAccessibilityChecker(guest);
    await guests.look('no answer');
    expect([...owners.wrong, ...guests.wrong]).toEqual([]);
  },
);

test(
  'the SQL sample loses no write of three users when its primary is killed repeatedly',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    test.setTimeout(15 * 60_000);
    await writeWhileKilling(cluster, {
      async host(page) {
        const id = await hostSample(page, 'SQL database');
        await expect(await typeCall(page, 'create table notes (text)')).toHaveText('Done.');
        return id;
      },
      write: (text) => ({ sql: 'insert into notes values (?)', bind: [text] }),
      read: 'select json_group_array(text order by rowid) from notes',
      rows: (answer) => JSON.parse((answer as { rows: [[string]] }).rows[0][0]) as string[],
      kills: 10,
    });
  },
);
