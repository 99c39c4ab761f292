// Without the server, the site still opens and shows this browser's data.
import { expect, test } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';
import { SiteLine } from '../../harness/site-line.ts';

test('offline, a visited page reopens with its data, and joins when the server is back', async ({
  cluster,
}) => {
  const { page, profile } = await cluster.join('/jobs/new', { cachesSite: true });
  await expect(page.getByLabel('Code', { exact: true })).toHaveAttribute('contenteditable', 'true');
  await page.evaluate(async () => {
    await globalThis.lull.put('the tide comes in', { name: 'tide.txt', type: 'text/plain' });
    // Once the service worker is ready, the entire site is cached.
    await navigator.serviceWorker.ready;
  });
  await page.close();
  await cluster.server.kill();

  const again = await profile.tab(`${cluster.server.url}/data`);
  await expect(again.getByRole('link', { name: 'tide.txt' })).toBeVisible();
  await expect(again.getByText('No other tab can be reached')).toBeVisible();
  // Lazily loaded modules are cached too.
  await again.getByRole('link', { name: 'Jobs', exact: true }).click();
  await again.getByRole('button', { name: 'New job' }).click();
  await expect(again.getByLabel('Code', { exact: true })).toHaveAttribute(
    'contenteditable',
    'true',
  );
  await cluster.server.restart();
  await expect(again.getByText('No other tab can be reached')).toHaveCount(0, { timeout: 40_000 });
  const other = await cluster.join('/', { headless: true });
  await other.page.waitForFunction(() =>
    globalThis.lull.peers().some(({ self, rttMs }) => !self && rttMs !== null),
  );
});

test('offline, a donor keeps running its parts, each in a new sandbox', async ({ cluster }) => {
  const { page } = await cluster.join('/', { cachesSite: true });
  await page.evaluate(() => navigator.serviceWorker.ready);
  await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
  await donate(page);
  const run = (name: string) =>
    page.evaluate(async (what) => {
      const found = await globalThis.lull
        .map('export default (n) => n * 2;', { range: [0, 5] }, { name: what })
        .values();
      return JSON.stringify(found);
    }, name);
  const expected = JSON.stringify([0, 2, 4, 6, 8]);
  expect(await run('Before')).toBe(expected);
  await cluster.server.kill();
  // Removes the sandboxes that were opened earlier.
  await page.evaluate(() => {
    for (const frame of document.querySelectorAll('iframe')) frame.remove();
  });
  expect(await run('Meanwhile')).toBe(expected);
  // The cached sandbox page also has an opaque origin, even without a sandbox attribute.
  const frames = () => page.frames().filter((frame) => frame.url().endsWith('/sandbox.html'));
  await expect.poll(() => frames().length).toBeGreaterThan(0);
  for (const frame of frames()) expect(await frame.evaluate(() => window.origin)).toBe('null');
});

test('a broken download of Python resumes, and a later visit needs none @soak @soak-only', async ({
  cluster,
}) => {
  const line = await SiteLine.open(cluster.server.port);
  line.breaksAt = 0.5;
  const profile = await cluster.profile({ cachesSite: true });
  const visit = async () => {
    const page = await profile.tab(line.url);
    await donate(page);
    const values = await page.evaluate(async () => {
      const code = 'def run(item):\n    return 2 * item';
      return globalThis.lull.map(code, [21], { runtime: 'python' }).values();
    });
    await page.close();
    return values;
  };
  try {
    expect(await visit()).toEqual([42]);
    const { engineBytes, engineSizes } = line;
    // Starting over would cost another half.
    expect(engineBytes).toBeLessThan(1.5 * [...engineSizes.values()].reduce((a, b) => a + b));
    expect(await visit()).toEqual([42]);
    expect(line.engineBytes).toBe(engineBytes);
  } finally {
    line.close();
  }
});

test('offline without a cache, pages that lack a script say so, and the others work', async ({
  cluster,
}) => {
  const profile = await cluster.profile({ cachesSite: true });
  await profile.context.addInitScript(() => {
    ServiceWorkerContainer.prototype.register = () =>
      Promise.reject(new DOMException('Not in here.', 'SecurityError'));
  });
  // The other pages are prefetched one by one when the tab is idle, and this one is the last.
  const prefetched = profile.context.waitForEvent('requestfinished', {
    predicate: (request) => request.url().includes('/assets/operator-page-'),
    timeout: 120_000,
  });
  const page = await profile.tab(`${cluster.server.url}/jobs`);
  await prefetched;
  await cluster.server.kill();
  await page.getByRole('button', { name: 'New job' }).click();
  const code = page.getByLabel('Code', { exact: true });
  await code.fill('export default (n) => n + 1;');
  await expect(code).toHaveValue('export default (n) => n + 1;');

  await page.getByRole('link', { name: 'Jobs', exact: true }).first().click();
  await page.getByRole('link', { name: 'from your own code' }).click();
  await expect(page.getByRole('heading', { name: 'This page cannot be shown' })).toBeVisible();
  await page.getByRole('link', { name: 'Donate', exact: true }).click();
  await expect(page.getByRole('button', { name: 'Start donating' })).toBeVisible();
});
