// Measures a browser's CPU time.
import type { BrowserContext } from 'playwright';

/** The CPU seconds of all the browser's processes since it started. */
export async function browserCpuSeconds(context: BrowserContext): Promise<number> {
  return [...(await cpuSecondsByProcess(context)).values()].reduce((sum, one) => sum + one, 0);
}

export async function cpuSecondsByProcess(context: BrowserContext): Promise<Map<number, number>> {
  const session = await context.browser()!.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  await session.detach();
  return new Map(processInfo.map(({ id, cpuTime }) => [id, cpuTime]));
}
