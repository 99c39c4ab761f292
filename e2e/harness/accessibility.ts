// Checks a page with axe in light and dark mode, and its layout on a desktop and a phone.
import axe from 'axe-core';
import type { Page } from 'playwright';
import { obscuredControls } from './layout.ts';

declare global {
  interface Window {
    readonly axe: typeof axe;
  }
}

/** Each `look` adds what it finds to `wrong`. */
export async function createAccessibilityChecker(
  page: Page,
): Promise<{ look: (where: string) => Promise<void>; wrong: string[] }> {
  await page.evaluate(axe.source);
  const wrong: string[] = [];
  const look = async (where: string) => {
    await saveScreenshots(page, where);
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      wrong.push(...(await violations(page, `${where} (${colorScheme})`, colorScheme === 'light')));
    }
    for (const width of [390, 1360]) {
      await page.setViewportSize({ width, height: 860 });
      const faults = await obscuredControls(page);
      const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      if (over > 0) faults.push(`the page is ${over} px too wide`);
      wrong.push(...faults.map((fault) => `${where} (${width} px): ${fault}`));
    }
  };
  return { look, wrong };
}

/** In dark mode only the colour rules run. Sandbox frames are invisible, so they are excluded. */
async function violations(page: Page, where: string, all: boolean): Promise<string[]> {
  const found = await page.evaluate(
    async (options) =>
      (await window.axe.run({ exclude: ['iframe'] }, options)).violations.map(({ id, nodes }) => ({
        id,
        at: nodes.map(({ target }) => target.join(' ')),
      })),
    {
      iframes: false,
      resultTypes: ['violations' as const],
      ...(all ? {} : { runOnly: ['color-contrast', 'link-in-text-block'] }),
    },
  );
  return found.map(({ id, at }) => `${where}: ${id}: ${at.slice(0, 3).join(' ; ')}`);
}

/** Does nothing unless SCREENSHOTS names a folder. */
async function saveScreenshots(page: Page, where: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder === undefined) return;
  for (const width of [390, 1360])
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize({ width, height: 860 });
      await page.emulateMedia({ colorScheme });
      await page.screenshot({
        path: `${folder}/${where.replaceAll(/\W+/g, '_')}-${width}-${colorScheme}.png`,
        fullPage: true,
      });
    }
}
