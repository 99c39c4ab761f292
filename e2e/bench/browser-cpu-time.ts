// Measures a browser's CPU time.
import type { BrowserContext } from 'playwright';

/** The CPU seconds of all the browser's processes since it started. */
export async function browserCpuSeconds(context: BrowserContext): Promise<number> {
  const session = await context.browser()!.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  await session.detach();
  return processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0);
}
