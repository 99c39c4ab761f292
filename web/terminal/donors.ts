// Keeps headless donor tabs open, each with a profile of its own, until it is called off.
import type { Page } from 'playwright-core';
import type { DonorsCommand } from './arguments.ts';
import { followInvite, isInvite } from './invite.ts';
import { donate, Profile } from './profile.ts';
import { SiteError } from './site-error.ts';

/** @throws SiteError where one cannot be started */
export async function keepDonors({ count, cores, url }: DonorsCommand, signal: AbortSignal): Promise<void> {
  const over = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
  const profiles: Profile[] = [];
  const pages: Page[] = [];
  const start = async () => {
    for (let i = 0; i < count && !signal.aborted; i++) {
      const profile = await Profile.open({ leavesSignals: true });
      profiles.push(profile);
      const page = isInvite(url) ? await followInvite(profile, url) : await profile.tab(url);
      await donate(page, { cores });
      pages.push(page);
      console.log(`donor ${i + 1} of ${count}: ${await page.evaluate(() => globalThis.lull.self.name)}`);
    }
    console.log('All are donating. Ctrl-C ends them.');
    await over;
  };
  try {
    await Promise.race([start(), over]);
  } catch (error) {
    const why = error instanceof Error ? error.message.split('\n')[0] : String(error);
    throw new SiteError('unreachable', `No donor could be started at ${url}: ${why}`);
  } finally {
    await Promise.allSettled(pages.map(leave));
    await Promise.allSettled(profiles.map((profile) => profile.close()));
  }
}

/** Stops donating, and waits until others have what long items have reached here. */
async function leave(page: Page): Promise<void> {
  await page.evaluate(() => globalThis.lull.donate(false));
  await page.waitForFunction(() => globalThis.lull.metrics().running.length === 0, undefined, { polling: 50 });
  const isOver = () => globalThis.lull.metrics().handOver?.state !== 'sending';
  if (await page.evaluate(isOver)) return;
  console.log('Handing over unfinished work. Another Ctrl-C ends at once.');
  await page.waitForFunction(isOver, undefined, { polling: 50, timeout: 0 });
}
