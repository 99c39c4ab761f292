// The draft that a dump holds, with an input file.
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
