// A donor reports a job, the operator denies it on the command line, and every tab learns of it
// from the server or a peer.
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import {
  busyCode,
  waitForCommitted,
  expect,
  openCluster,
  submitRange,
  test,
} from './harness/cluster.ts';
import { donate, waitForMembers } from './harness/profile.ts';

const entry = fileURLToPath(new URL('../dist/server/main.js', import.meta.url));
const run = promisify(execFile);

test('a reported job stops on that donor, and a denied job stops everywhere with the reason', async () => {
  test.setTimeout(180_000);
  const directory = await mkdtemp(join(tmpdir(), 'lull-operator-'));
  const operator = async (...args: string[]) =>
    (
      await run(process.execPath, [entry, 'operator', ...args], {
        env: { ...process.env, OPERATOR_DIRECTORY: directory },
      })
    ).stdout;
  await operator('key');
  const { cluster, close } = await openCluster({ OPERATOR_DIRECTORY: directory });
  try {
    const { page: donor } = await cluster.join();
    const { page: submitter } = await cluster.join();
    await waitForMembers(submitter, 2);
    await donate(donor);
    const job = await submitRange(submitter, 'Suspicious', busyCode(20), 100_000);
    await waitForCommitted(submitter, job, 20);

    // Normally the user's input would stop the job. Nothing yields in this test, so it is stopped
    // explicitly.
    await donor.getByRole('button', { name: 'Stop donating' }).click();
    await donor.getByRole('button', { name: 'View Suspicious' }).click();
    const dialog = donor.getByRole('dialog');
    await dialog.getByRole('button', { name: 'Report this job' }).click();
    await dialog.getByLabel('It makes money with my machine').check();
    // No key is pressed, so Lull first notices the user at the field's change event. The resulting
    // render must not restore the old value.
    const words = dialog.getByLabel('In your own words, if you like');
    for (const said of ['It looks', ' for coins.']) {
      await words.focus();
      await donor.keyboard.insertText(said);
    }
    await expect(words).toHaveValue('It looks for coins.');
    await dialog.getByRole('button', { name: 'Send report' }).click();
    await expect(dialog.getByText('The operator of this site has your report.')).toBeVisible();
    await dialog.getByRole('button', { name: 'Close' }).click();
    await expect(donor.getByRole('button', { name: 'Allow again: Suspicious' })).toBeVisible();
    await donate(donor);
    await expect(donor.getByText('Your settings exclude all waiting jobs')).toBeVisible();
    const reports = await operator('reports');
    expect(reports).toContain('"Suspicious", reported by 1');
    expect(reports).toContain('It makes money with my machine – It looks for coins.');

    await operator('deny', 'job', job, 'It', 'mines', 'coins.');
    // A newcomer queries the server in its first seconds, and passes the list on to the others.
    const { page: newcomer } = await cluster.join();
    const why = 'The operator of this site has denied this job: It mines coins.';
    await submitter.goto(new URL(`/jobs/${job}`, submitter.url()).href);
    await expect(submitter.getByText(why)).toBeVisible({ timeout: 30_000 });
    await expect(submitter.getByRole('status').first()).toHaveText('failed');
    await expect(
      donor.getByText(/has denied 1 job: none of it runs or is stored here/),
    ).toBeVisible();
    await newcomer.goto(new URL(`/jobs/${job}`, newcomer.url()).href);
    await expect(newcomer.getByText(why)).toBeVisible({ timeout: 30_000 });
  } finally {
    await close();
    await rm(directory, { recursive: true, force: true });
  }
});
