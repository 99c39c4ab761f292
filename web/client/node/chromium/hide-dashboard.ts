import type { BrowserContext } from 'playwright-core';
import { headlessMark } from '../../api/headless-mark.ts';

const script = `if (window === top) {
  globalThis['${headlessMark}'] = true;
  dispatchEvent(new Event('${headlessMark}'));
}`;

/** The profile's tabs draw no dashboard, from now on. */
export async function hideDashboard(context: BrowserContext): Promise<void> {
  await context.addInitScript(script);
  await Promise.all(context.pages().map((page) => page.evaluate(script)));
}
