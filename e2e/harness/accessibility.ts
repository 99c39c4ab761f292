// Checks a page with axe in light and dark mode, and that it fits a phone.
import axe from 'axe-core';
import type { Page } from 'playwright';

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
    await page.setViewportSize({ width: 390, height: 844 });
    const over = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    if (over > 0) wrong.push(`${where}: ${over} px wider than 390`);
    await page.setViewportSize({ width: 1360, height: 860 });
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
