// The drafts that a dump holds: one with an input file, and one with the versions of its packages.
import type { Page } from 'playwright';
import { expect } from '../harness/cluster.ts';
import { goTo } from '../harness/navigation.ts';
import { dumpBrowser } from './browser-dump.ts';

const name = 'Unsubmitted';
const lines = ['ebb', 'flood'];

export async function leaveDraft(page: Page): Promise<void> {
  await goTo(page, '/jobs/new');
  await page.getByLabel('Name', { exact: true }).fill(name);
  await page.getByLabel('Input type').selectOption('file');
  await page.getByLabel('Input file').setInputFiles({
    name: 'tides.txt',
    mimeType: 'text/plain',
    buffer: Buffer.from(lines.join('\n')),
  });
  // A file is stored after the rest of its draft.
  const storedChunks = async () => {
    const { databases } = await dumpBrowser(page.context(), new URL(page.url()).origin);
    return databases.find((each) => each.name === 'lull-drafts')?.tables['chunks']?.length;
  };
  await expect.poll(storedChunks, { timeout: 60_000 }).toBe(1);
  await goTo(page, '/');
}

/** Opens the draft, and submits it to read its file back. */
export async function expectDraft(page: Page): Promise<void> {
  await goTo(page, '/jobs/new');
  await page.getByRole('region', { name: 'Drafts' }).getByRole('button', { name }).click();
  await expect(page.getByLabel('Name', { exact: true })).toHaveValue(name);
  await page.getByRole('button', { name: 'Submit job' }).click();
  await page.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
  expect(
    await page.evaluate(() => globalThis.lull.job(location.pathname.slice(-64))!.inputs(0, 2)),
  ).toEqual(lines);
}

const pinned = {
  lull: 'job',
  v: 1,
  name: '',
  code: "import tide from 'tide'; export default (n) => tide(n);",
  lock: {
    imports: { tide: 'tide@1.2.3' },
    packages: { 'tide@1.2.3': { integrity: `sha512-${'A'.repeat(86)}==` } },
  },
  input: { kind: 'range', text: '0..2' },
};

/** The lock comes from a saved job, so that no registry is needed. */
export async function leavePinnedDraft(page: Page): Promise<void> {
  await goTo(page, '/jobs/new');
  await page.getByLabel('Code, a program or a saved job').setInputFiles({
    name: 'pinned.lull.json',
    mimeType: 'application/json',
    buffer: Buffer.from(JSON.stringify(pinned)),
  });
  await expect(page.getByRole('list', { name: 'Packages' })).toHaveText('tide 1.2.3');
  await page.getByLabel('Name', { exact: true }).fill('Pinned');
  await goTo(page, '/');
}

export async function expectPinnedDraft(page: Page): Promise<void> {
  await goTo(page, '/jobs/new');
  await page
    .getByRole('region', { name: 'Drafts' })
    .getByRole('button', { name: 'Pinned' })
    .click();
  await expect(page.getByRole('list', { name: 'Packages' })).toHaveText('tide 1.2.3');
}
