// A donor's tab that can really be hidden. Playwright keeps all its pages visible and focused, so
// this uses puppeteer-core without its default arguments.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launch, type Page } from 'puppeteer-core';
import { findBrowser } from '../../web/client/node/chromium/browser.mjs';
import { chromiumArgs } from './profile.ts';

export interface HideableTab {
  readonly page: Page;
  /** Another tab comes to the front. */
  hide(): Promise<void>;
  show(): Promise<void>;
  /** Kills the browser's process, like a crash or a power cut. */
  kill(): Promise<void>;
  close(): Promise<void>;
}

export interface HideableOptions {
  /**
   * A profile folder that outlives the browser. By default, a temporary one is deleted on close.
   */
  readonly folder?: string;
  readonly extraArgs?: readonly string[];
  /** Called before the site is opened. */
  readonly onPage?: (page: Page) => void;
}

export async function openHideableTab(
  url: string,
  { folder, extraArgs = [], onPage }: HideableOptions = {},
): Promise<HideableTab> {
  const place = folder ?? (await mkdtemp(join(tmpdir(), 'lull-hideable-')));
  const browser = await launch({
    executablePath: findBrowser()!,
    ignoreDefaultArgs: true,
    args: [
      '--headless',
      '--no-sandbox',
      '--remote-debugging-port=0',
      `--user-data-dir=${place}`,
      ...chromiumArgs,
      ...extraArgs,
      'about:blank',
    ],
    defaultViewport: { width: 1360, height: 860 },
  });
  const ended = new Promise<void>((resolve) => browser.once('disconnected', () => resolve()));
  const [page] = await browser.pages();
  if (page === undefined) throw new Error('the browser opened no tab');
  onPage?.(page);
  await page.goto(url);
  await page.evaluate(() => globalThis.lull.ready);
  const other = await browser.newPage();
  await page.bringToFront();
  return {
    page,
    hide: () => other.bringToFront(),
    show: () => page.bringToFront(),
    kill: async () => {
      browser.process()!.kill('SIGKILL');
      await ended;
    },
    close: async () => {
      await browser.close();
      if (folder === undefined) await rm(place, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
