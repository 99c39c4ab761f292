// Opens and submits each gallery sample, and checks its result.
import { gallery } from '../web/samples/gallery.ts';
import { expect, test } from './harness/cluster.ts';

test.use({ browsers: 'shared' });

for (const { name, picture } of gallery)
  test(`${name} ends in: ${picture}`, async ({ cluster }) => {
    test.setTimeout(300_000);
    const { submitter } = await cluster.donorsAndSubmitter(1);
    const { page } = submitter;
    await page.getByRole('link', { name: 'Jobs', exact: true }).click();
    await page.getByRole('link', { name: 'All samples' }).click();
    await page.getByRole('link', { name }).click();
    await expect(page.getByText(`Filled in: ${name}.`)).toBeVisible();
    await page.getByRole('button', { name: 'Submit job' }).click();
    await expect(page.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible({
      timeout: 180_000,
    });
    const drawn = page
      .locator('canvas.picture')
      .or(page.getByLabel('Reduced result').locator('canvas, .plot, .bars, .drawing'));
    // A Python reduce step starts its own interpreter.
    await expect(drawn.first()).toBeVisible({ timeout: 60_000 });
    await expect(page.getByText(/\bfailed:/)).toHaveCount(0);
  });
