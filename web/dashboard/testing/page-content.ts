// Ways to read a test page.
// oxlint-disable vitest/no-standalone-expect -- these functions run inside tests
import { expect, vi } from 'vitest';
import type { TestPage } from './test-page.ts';

/** The text of each cell in the bodies of the tables under `root`, row by row. */
export const rowsOf = (root: Element): string[][] =>
  [...root.querySelectorAll('tbody tr, [role=row]:has([role=cell])')].map((row) =>
    [...row.children].map(({ textContent }) => textContent.trim()),
  );

/** Waits until the region's tables have as many rows as given, which begin with these cells. */
export async function showsRows(
  page: TestPage,
  region: string,
  rows: readonly (readonly unknown[])[],
): Promise<void> {
  const root = await page.find('region', region);
  await page.eventually(() =>
    expect(rowsOf(root).map((cells, i) => cells.slice(0, rows[i]?.length))).toEqual(rows),
  );
}

/** Presses a button, and resolves with the text that it copies. */
export async function copiedBy(page: TestPage, button: string): Promise<string | undefined> {
  using copy = vi.spyOn(navigator.clipboard, 'writeText');
  await page.click(button);
  return copy.mock.calls[0]?.[0];
}
