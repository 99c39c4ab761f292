// Measures the CPU time of a browser, or of another process.
import { readFileSync } from 'node:fs';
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

/** Linux reports this time in hundredths of a second. @throws Error if the process has ended */
export function processCpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(')').at(-1)!.trim().split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
}
