// The operator console, from unlocking it to the effect of its decisions on other tabs.
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createAccessibilityChecker } from '../../harness/accessibility.ts';
import {
  expect,
  openCluster,
  submitRange,
  waitForCommitted,
  test,
  waitingCode,
} from '../../harness/cluster.ts';
import { writeCode } from '../../harness/code-editor.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

const entry = fileURLToPath(new URL('../../../dist/server/main.js', import.meta.url));

test('the operator denies a reported job, upgrades an app under load, and decides who may host', async () => {
  test.setTimeout(360_000);
  const directory = await mkdtemp(join(tmpdir(), 'lull-operator-'));
  const env = { OPERATOR_DIRECTORY: directory };
  const operator = (command: string) =>
    String(execFileSync(process.execPath, [entry, 'operator', command], { env }));
  operator('key');
  const { cluster, close } = await openCluster(env);
  try {
    const [{ page }, { page: donor }, { page: user }] = await Promise.all([
      cluster.join('/operator'),
      cluster.join(),
      cluster.join(),
    ]);
    await Promise.all([donate(donor), waitForMembers(user, 3)]);
    const { look, wrong } = await createAccessibilityChecker(page);
    const press = (name: string) =>
      page.getByRole('button', { name, exact: true }).last().click({ timeout: 30_000 });
    const sent: string[] = [];
    page.on('request', (request) =>
      sent.push(JSON.stringify([request.url(), request.headers(), request.postData()])),
    );

    await test.step('a donor reports a job', async () => {
      await waitForCommitted(
        user,
        await submitRange(user, 'Suspicious', waitingCode(50), 100_000),
        2,
      );
      await donor.getByRole('button', { name: 'View Suspicious' }).click();
      await donor.getByRole('button', { name: 'Report this job' }).click();
      await donor.getByLabel('It makes money with my machine').check();
      // No key is pressed, so Lull first notices the user at the field's change event. The resulting
      // render must not restore the old value.
      for (const words of ['It looks', ' for coins.']) {
        await donor.getByLabel('In your own words, if you like').focus();
        await donor.keyboard.insertText(words);
      }
      await donor.getByRole('button', { name: 'Send report' }).click();
      await expect(donor.getByText('The operator of this site has your report.')).toBeVisible();
      expect(operator('reports')).toContain('It makes money with my machine – It looks for coins.');
      await donor.getByRole('button', { name: 'Close' }).click();
    });

    await test.step('only the right key unlocks', async () => {
      await page.getByLabel('Key file').setInputFiles({
        name: 'other.key',
        mimeType: 'text/plain',
        buffer: Buffer.from('1'.repeat(64)),
      });
      await expect(page.getByRole('alert')).toContainText('does not belong to this site');
      await look('locked');
      await page.getByLabel('Key file').setInputFiles(join(directory, 'operator.key'));
    });

    await test.step('the job is denied', async () => {
      await press('Deny Suspicious');
      await page.getByRole('dialog').getByLabel('Reason').fill('It mines coins.');
      await press('Add to deny list');
      await expect
        .poll(() => user.evaluate(() => globalThis.lull.jobs()[0]!.reason))
        .toContain('It mines coins.');
      expect(operator('list')).toContain('It mines coins.');
      await look('reports');
    });

    const counter = 'export const onCall = (_, state) => (state.calls = (state.calls ?? 0) + 1);';
    const host = () =>
      user.evaluate(
        (code) => globalThis.lull.host(code, { name: 'Mine' }).then(() => 'hosted', String),
        counter,
      );
    const callMine = () =>
      user.evaluate(() => globalThis.lull.app(globalThis.lull.apps()[0]!.id).call(0).catch(String));
    const problemOfMine = () => user.evaluate(() => globalThis.lull.apps()[0]!.problem);

    await test.step('hosting needs a credential', async () => {
      await press('Access');
      await press('Restrict');
      await page.getByLabel('How to get a credential').fill('Ask in room 4.');
      await press('Require credential');
      await expect.poll(host).toMatch(/need a credential.*Ask in room 4/);
      await page.getByLabel('Public key').fill(await host());
      await press('Grant credential');
      await expect.poll(host).toBe('hosted');
      await expect(donor.getByRole('region', { name: 'Apps running here' })).toBeVisible();
      await look('access');
    });

    await test.step('without the credential the app is suspended, and resumes once its code is approved', async () => {
      await expect.poll(callMine).toBe(1);
      await page.getByRole('button', { name: 'Revoke' }).click();
      await press('Revoke credential');
      await expect.poll(problemOfMine).toContain('Suspended');
      expect(await callMine()).toContain('Suspended');
      await press('Code');
      await page.getByLabel('Code hash').fill(await host());
      await page.getByLabel('Note').fill('A counter');
      await press('Approve');
      await expect.poll(callMine).toBe(2);
    });

    await test.step('a minimum version forces its upgrade', async () => {
      const id = await user.evaluate(() => globalThis.lull.apps()[0]!.id);
      await page.getByLabel('App', { exact: true }).fill(id);
      await page.getByLabel('Minimum version').fill('2');
      await press('Require');
      await expect.poll(problemOfMine).toContain('requires version 2');
      expect(await callMine()).toContain('requires version 2');
      await look('code');
      await user.evaluate(([app, code]) => globalThis.lull.app(app).upgrade(code), [
        id,
        counter,
      ] as const);
      await expect.poll(callMine).toBe(3);
      // Hosting attempts from before the restriction have left apps too.
      await user.evaluate(() =>
        Promise.all(globalThis.lull.apps().map((app) => globalThis.lull.app(app.id).end())),
      );
      await expect(donor.getByRole('region', { name: 'Apps running here' })).toBeHidden();
    });

    await test.step('an app of the network is upgraded while it is called', async () => {
      await press('Apps');
      await page.getByRole('button', { name: 'Your own code' }).click();
      await page.getByLabel('Name').fill('Poll');
      await page.getByLabel('Only people I invite').uncheck();
      await look('adding an app');
      await press('Host app');
      await page.getByText('Code and upgrades').click();
      await writeCode(
        page,
        'export const onCall = (vote, votes) => ({ tea: ++votes[vote], upgraded: true });',
      );
      await look('an app');
      await expect
        .poll(() => user.evaluate(() => globalThis.lull.apps().map(({ name }) => name)))
        .toContain('Poll');
      // The new version continues from a vote that the old one has counted.
      await user.evaluate(() =>
        globalThis.lull
          .app(globalThis.lull.apps().find(({ name }) => name === 'Poll')!.id)
          .call('tea'),
      );
      const calling = user.evaluate(async () => {
        const app = globalThis.lull.app(
          globalThis.lull.apps().find(({ name }) => name === 'Poll')!.id,
        );
        const answers: { tea: number; upgraded?: true }[] = [];
        while (answers.at(-1)?.upgraded !== true)
          answers.push((await app.call('tea')) as { tea: number });
        return answers.map(({ tea }) => tea);
      });
      await press('Upgrade');
      const counts = await calling;
      expect(counts).toEqual(counts.map((_, at) => at + 2));
      await press('All apps');
      await look('apps');
      await press('Manage Poll');
      await press('End');
      await press('End app');
      await expect(donor.getByRole('region', { name: 'Apps running here' })).toBeHidden();
    });

    await press('Lock');
    await expect(page.locator('iframe')).toHaveCount(0);
    expect(sent.join()).toContain('lull-operator');
    expect(sent.join()).not.toContain(
      (await readFile(join(directory, 'operator.key'), 'utf8')).trim(),
    );
    expect(wrong).toEqual([]);
  } finally {
    await close();
    await rm(directory, { recursive: true });
  }
});
