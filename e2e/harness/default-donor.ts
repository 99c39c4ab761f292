// A background tab whose only set-up was a click on "Start donating".
import type { Page } from 'puppeteer-core';
import { startFirefox } from './firefox.ts';
import { openHideableTab, type HideableTab } from './hideable-tab.ts';

export type BrowserName = 'chromium' | 'firefox';

export interface DefaultDonor {
  readonly page: Page;
  close(): Promise<void>;
}

export async function openDefaultDonor(url: string, browser: BrowserName): Promise<DefaultDonor> {
  const tab = await (browser === 'chromium' ? openHideableTab(url) : openInFirefox(url));
  const { page } = tab;
  await page.locator('button::-p-text(Start donating)').click();
  await page.waitForFunction(() => globalThis.lull.metrics().resources.donating);
  await tab.hide();
  await page.waitForFunction(() => document.hidden, { polling: 100 });
  return tab;
}

async function openInFirefox(url: string): Promise<DefaultDonor & Pick<HideableTab, 'hide'>> {
  const firefox = await startFirefox();
  const page = await firefox.browser.newPage();
  await page.goto(url);
  const hide = async () => (await firefox.browser.newPage()).bringToFront();
  return { page, hide, close: () => firefox.close() };
}
