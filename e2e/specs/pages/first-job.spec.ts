// A newcomer's first minute, by clicks alone and with default settings.
import type { Page } from '@playwright/test';
import { jargon } from '../../../web/dashboard/testing/jargon.ts';
import { expect, test } from '../../harness/cluster.ts';

const button = (page: Page, name: string) => page.getByRole('button', { name });

async function tilesOn(page: Page): Promise<number> {
  const label = await page.getByRole('img', { name: /tiles painted/ }).getAttribute('aria-label');
  return Number(/(\d+) of 96 tiles/.exec(label!)![1]);
}

test('one click paints a picture while the mouse moves, and a second tab can stop and resume it', async ({
  cluster,
}) => {
  const profile = await cluster.profile();
  // On many cores the picture could be complete before the test stops it.
  await profile.context.addInitScript(() => {
    Object.defineProperty(navigator, 'hardwareConcurrency', { value: 2 });
  });
  const page = await profile.tab(cluster.server.url);
  await expect(button(page, 'Compute a picture here')).toBeVisible();
  expect(await page.locator('body').innerText()).not.toMatch(jargon);
  await button(page, 'Compute a picture here').click();

  await expect(page.getByText('Your machine is computing this job')).toBeVisible();
  await expect(page.getByRole('img', { name: /tiles painted/ })).toBeInViewport({ ratio: 0.9 });
  let moves = 0;
  await expect
    .poll(
      async () => {
        await page.mouse.move(600 + (moves++ % 100), 400);
        return tilesOn(page);
      },
      { intervals: [50] },
    )
    .toBeGreaterThan(0);
  expect(await page.locator('body').innerText()).not.toMatch(jargon);
  await button(page, 'Stop computing').click();
  await expect(button(page, 'Compute it here')).toBeVisible();

  const second = await profile.tab(page.url());
  await expect(second.getByText('online · 1 machine here')).toBeVisible();
  const before = await tilesOn(page);
  await button(second, 'Compute it here').click();
  await expect(page.getByText('Your machine is computing this job')).toBeVisible();
  // A few more tiles may have been under way.
  await expect.poll(() => tilesOn(second)).toBeGreaterThan(before + 5);

  // Nobody has agreed to donate, so either tab still asks.
  await second.getByRole('link', { name: 'Donate' }).click();
  await expect(button(second, 'Start donating')).toBeVisible();
});
