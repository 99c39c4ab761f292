// Compares the time to a new donor's first Python result on a slow line with the time that the
// download needs.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright';
import { launch } from 'puppeteer-core';
import { ensureBrowser } from '../../web/client/node/chromium/browser.mjs';
import { startFirefox, type Firefox } from '../harness/firefox.ts';
import type { Server } from '../harness/server.ts';
import { SiteLine } from '../harness/site-line.ts';
import { report } from './report.ts';

/** At these rates, the download outlasts each browser's limit for a service worker's event. */
const cases = [
  { name: 'Firefox', start: () => startFirefox(), bytesPerSecond: 200_000 },
  { name: 'Chromium', start: startChromium, bytesPerSecond: 40_000 },
];

export async function slowRuntime(server: Server, submitter: Page): Promise<void> {
  for (const { name, start, bytesPerSecond } of cases) {
    const [line, donor] = [await SiteLine.open(server.port), await start()];
    try {
      await donateThrough(line, donor);
      Object.assign(line, { bytesPerSecond, breaksAt: 0.5 });
      const seconds = await firstResultSeconds(submitter);
      const bytes = [...line.engineSizes.values()].reduce((sum, size) => sum + size);
      const ratio = seconds / (bytes / bytesPerSecond);
      report(
        `first Python result at ${bytesPerSecond / 1_000} kB/s in ${name}, against the download`,
        { low: ratio, middle: ratio, high: ratio },
        1.3,
        `${seconds.toFixed(0)} s; ${(line.engineBytes / 1e6).toFixed(1)} MB sent of ${(bytes / 1e6).toFixed(1)} MB`,
        'at most',
      );
    } finally {
      await donor.close();
      line.close();
    }
  }
}

async function donateThrough(line: SiteLine, { browser }: Firefox): Promise<void> {
  const page = await browser.newPage();
  await page.goto(line.url);
  await page.waitForFunction(
    () => globalThis.lull?.peers().length > 1 && navigator.serviceWorker.controller !== null,
    { timeout: 60_000, polling: 500 },
  );
  await page.evaluate(async () => {
    await globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });
  });
}

const firstResultSeconds = (submitter: Page) =>
  submitter.evaluate(async () => {
    const began = performance.now();
    const code = 'def run(item):\n    return 2 * item';
    await globalThis.lull.map(code, [1], { runtime: 'python' }).values();
    return (performance.now() - began) / 1_000;
  });

/**
 * Starts Chromium without Playwright, which stays attached to service workers and so lifts their
 * time limit.
 */
async function startChromium(): Promise<Firefox> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-chromium-'));
  const browser = await launch({
    executablePath: ensureBrowser(),
    userDataDir: folder,
    args: ['--no-sandbox', '--disable-gpu', '--disable-component-update'],
  });
  return {
    browser,
    close: async () => {
      await browser.close();
      await rm(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
