// The Data page in real tabs: upload by drag and drop, replication, and download by link in a new
// browser.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright';
import { expect, test } from '../../harness/cluster.ts';

const MiB = 1024 * 1024;

/**
 * Bytes that a broken coder cannot reproduce by chance, generated identically in the tab and here.
 */
function noise(bytes: number): Buffer {
  const words = new Uint32Array(bytes / 4);
  for (let i = 0, x = 7; i < words.length; i++)
    words[i] = x = (Math.imul(x, 1664525) + 1013904223) >>> 0;
  return Buffer.from(words.buffer);
}

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

/** Drops a file of noise anywhere on the page, as a user would. */
const dropNoise = (page: Page, name: string, bytes: number) =>
  page.evaluate(
    ([fileName, size]) => {
      const words = new Uint32Array(size / 4);
      for (let i = 0, x = 7; i < words.length; i++)
        words[i] = x = (Math.imul(x, 1664525) + 1013904223) >>> 0;
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([words], fileName, { type: 'application/octet-stream' }));
      const target = document.querySelector('[aria-label="My objects"]')!;
      for (const type of ['dragenter', 'dragover', 'drop'])
        target.dispatchEvent(
          new DragEvent(type, { bubbles: true, cancelable: true, dataTransfer }),
        );
    },
    [name, bytes] as const,
  );

const goTo = async (page: Page, name: string) => {
  await page.getByRole('link', { name, exact: true }).click();
  await expect(page).toHaveTitle(`${name} · Lull`);
};

test(
  'a dropped file replicates to two donors, and a new browser downloads it intact by its link',
  { tag: '@quick' },
  async ({ cluster }) => {
    const { submitter } = await cluster.donorsAndSubmitter(2);
    const { page, profile } = submitter;
    await profile.context.grantPermissions(['clipboard-read', 'clipboard-write']);
    await goTo(page, 'Data');
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(
      'You have not uploaded anything yet',
    );
    const size = 5 * MiB + 4;
    await dropNoise(page, 'tide table.bin', size);

    // All its cells are online, with at least one per donor.
    const row = page
      .getByRole('table', { name: 'My objects' })
      .getByRole('row')
      .filter({ hasText: 'tide table.bin' });
    await expect(
      row.getByRole('button', { name: /^Health: (All \d+|Both) (slices|copies) are online/ }),
    ).toBeVisible({ timeout: 40_000 });
    await expect(row.locator('.cells b:not(.online)')).toHaveCount(0);
    expect(await row.locator('.cells .online').count()).toBeGreaterThanOrEqual(2);
    await expect(page.getByRole('heading', { level: 1 })).toHaveText(
      'Your object is safely stored',
    );
    await row.getByRole('button', { name: 'Copy link' }).click();
    await expect(row.getByText('Copied')).toBeVisible();
    const link = await page.evaluate(() => navigator.clipboard.readText());
    expect(link).toMatch(new RegExp(`^${cluster.server.url}/data/[0-9a-f]{64}$`));

    const other = await cluster.join(new URL(link).pathname);
    await expect(other.page.getByRole('heading', { name: 'tide table.bin' })).toBeVisible();
    await expect(
      other.page.getByText(/(\d+ of \d+|All \d+|Both) (slices|copies) are online/),
    ).toBeVisible();
    const download = other.page.waitForEvent('download');
    await other.page.getByRole('button', { name: 'Save' }).click();
    const saved = await download;
    expect(saved.suggestedFilename()).toBe('tide table.bin');
    const bytes = await readFile((await saved.path())!);
    expect({ size: bytes.length, sha256: sha256(bytes) }).toEqual({
      size,
      sha256: sha256(noise(size)),
    });

    // Entering the bare id in the field opens the same page.
    await goTo(other.page, 'Data');
    await other.page.getByLabel('Open a reference').fill(`look: ${link.split('/').at(-1)}`);
    await other.page.getByRole('button', { name: 'Open', exact: true }).click();
    await expect(other.page).toHaveURL(link);
  },
);

test('a full disk and cleared storage each show a message, and the page keeps working', async ({
  cluster,
}) => {
  const files = [{ name: 'a.bin', mimeType: '', buffer: noise(256 * 1024) }];

  const full = await cluster.profile();
  await full.context.addInitScript(() => {
    const put = IDBObjectStore.prototype.put;
    IDBObjectStore.prototype.put = function (
      this: IDBObjectStore,
      ...args: Parameters<typeof put>
    ) {
      if (args[0] instanceof Uint8Array && args[0].length > 10_000)
        throw new DOMException('', 'QuotaExceededError');
      return put.apply(this, args);
    };
  });
  const fullPage = await full.tab(`${cluster.server.url}/data`);
  await fullPage.getByLabel('Upload a file').setInputFiles(files);
  await expect(fullPage.getByRole('alert')).toContainText('a.bin: ');
  await expect(fullPage.getByRole('alert')).toContainText(
    /quota for this site is full|Storage is full/,
  );

  const { page } = await cluster.join('/data');
  const session = await page.context().newCDPSession(page);
  await session.send('Storage.clearDataForOrigin', {
    origin: cluster.server.url,
    storageTypes: 'all',
  });
  await expect(page.getByRole('alert')).toContainText('Reload the page to keep data again');
  await page.getByRole('button', { name: 'Reload' }).click();
  await expect(page.getByText('Reload the page to keep data again')).toHaveCount(0);
  await page.getByLabel('Upload a file').setInputFiles(files);
  await expect(page.getByRole('table', { name: 'My objects' })).toContainText('a.bin');
});
