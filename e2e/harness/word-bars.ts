import { expect, type Page } from '@playwright/test';
import { plainCounts } from './word-counts.ts';

/** Checks the picture on the page of a finished word count. */
export async function expectWordBars(page: Page, text: string): Promise<void> {
  const commonest = [...plainCounts(text).words].toSorted(([, a], [, b]) => b - a);
  const bars = page.getByLabel('Reduced result').locator('.bars').first().getByRole('listitem');
  for (const [at, [word, times]] of commonest.slice(0, 5).entries()) {
    await expect(bars.nth(at)).toHaveText(
      new RegExp(`^${word}${times.toLocaleString('en').replace(',', '.')}$`),
    );
    expect(Number(await bars.nth(at).locator('rect').getAttribute('width'))).toBeCloseTo(
      (100 * times) / commonest[0]![1],
    );
  }
}
