// On a busy machine IndexedDB opens late: the tab starts without it, and restarts once it opens.
import type { Page } from '@playwright/test';
import { expect, test } from '../../harness/cluster.ts';
import { getText, putText } from '../../harness/objects.ts';

const notice = 'is slow to open';

/** Holds the database back until `releaseDatabase`, on the next page load only. */
async function slowOnce(page: Page): Promise<void> {
  await page.addInitScript(() => {
    if (sessionStorage.getItem('slow') === null) return;
    sessionStorage.removeItem('slow');
    const released = new Promise((release) =>
      addEventListener('release-database', release, { once: true }),
    );
    const open = indexedDB.open.bind(indexedDB);
    indexedDB.open = (name, version) => {
      const request = open(name, version);
      if (name !== 'lull') return request;
      const listen = request.addEventListener.bind(request);
      request.addEventListener = (type: string, heard: EventListenerOrEventListenerObject) => {
        listen(type, (event) => {
          const tell = () =>
            typeof heard === 'function' ? heard.call(request, event) : heard.handleEvent(event);
          if (type === 'success') void released.then(tell);
          else tell();
        });
      };
      return request;
    };
  });
  await page.evaluate(() => sessionStorage.setItem('slow', 'yes'));
}

const releaseDatabase = (page: Page) =>
  page.evaluate(() => dispatchEvent(new Event('release-database')));

test('a tab adopts a late database without a reload, and keeps the data received meanwhile', async ({
  cluster,
}) => {
  const { page } = await cluster.join();
  const before = await putText(page, 'from before');
  await slowOnce(page);
  await page.reload();
  await page.evaluate(() => globalThis.lull.ready);
  await expect(page.getByText(notice)).toBeVisible();
  const meanwhile = await putText(page, 'meanwhile');
  expect([await getText(page, before), await getText(page, meanwhile)]).toEqual([
    'not here',
    'meanwhile',
  ]);
  await releaseDatabase(page);
  await expect(page.getByText(notice)).toBeHidden({ timeout: 30_000 });
  await expect.poll(() => getText(page, before)).toBe('from before');
  expect(await getText(page, meanwhile)).toBe('meanwhile');
  await page.reload();
  await page.evaluate(() => globalThis.lull.ready);
  expect([await getText(page, before), await getText(page, meanwhile)]).toEqual([
    'from before',
    'meanwhile',
  ]);
});
