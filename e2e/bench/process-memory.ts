// Reads the memory of other processes. Linux only.
import { readFileSync } from 'node:fs';
import type { BrowserContext } from 'playwright';

/** 0 if the process has ended. */
function statusMiB(pid: number, field: string): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return Number(new RegExp(`${field}:\\s*(\\d+)`).exec(status)?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}

export const residentMiB = (pid: number): number => statusMiB(pid, 'VmRSS');

/** Of all its processes. Mapped files are left out, because each process would count them again. */
export async function browserMiB(context: BrowserContext): Promise<number> {
  const session = await context.browser()!.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  await session.detach();
  return processInfo.reduce((sum, { id }) => sum + statusMiB(id, 'RssAnon'), 0);
}
