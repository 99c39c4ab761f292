// Measures page loads: the size of the initial script, and the longest main-thread task while each
// page opens.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright';
import { submitRange } from '../harness/cluster.ts';
import { goTo } from '../harness/navigation.ts';
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import type { Server } from '../harness/server.ts';
import { longest, traced } from './main-thread-trace.ts';

const scriptKilobytesMax = 150;
const taskMsMax = 50;
/**
 * A task's CPU time is multiplied by this. The browser's own throttling would occupy one of the two
 * cores.
 */
const slower = 4;
const items = 200_000;
const tableRows = 100_000;
/** Pages keep rendering as their first responses arrive. */
const settleMs = 1_500;

export async function pages(server: Server): Promise<void> {
  const [profile, donor] = await Promise.all([Profile.open(), Profile.open()]);
  const folder = await mkdtemp(join(tmpdir(), 'lull-table-'));
  try {
    const page = await profile.tab(server.url);
    const kilobytes = await firstScriptKilobytes(page);
    say(
      kilobytes <= scriptKilobytesMax,
      `script before the first page: ${kilobytes.toFixed(0)} kB as sent, target ${scriptKilobytesMax}`,
    );

    await donate(await donor.tab(server.url));
    await waitForMembers(page, 2);
    const job = await submitRange(
      page,
      'Large',
      'export default (n) => ({ n, root: Math.sqrt(n), wave: Math.sin(n / 5000) });',
      items,
    );
    await page.evaluate((id) => globalThis.lull.job(id)!.done, job);
    await donate(page);

    const measure = async (what: string, act: () => Promise<void>) => {
      const stop = await traced(profile);
      await act();
      await page.waitForTimeout(settleMs);
      const ms = longest(await stop(), 'tdur') * slower;
      say(
        ms <= taskMsMax,
        `${what}: longest task ${ms.toFixed(0)} ms at a quarter of the speed, target ${taskMsMax}`,
      );
    };
    for (const path of ['/jobs', '/network', '/data', '/usage', '/settings', '/samples', '/'])
      await measure(path, () => goTo(page, path));
    await measure(`a job of ${items.toLocaleString('en')} results`, () =>
      goTo(page, `/jobs/${job}`),
    );
    await measure('/jobs/new', () => goTo(page, '/jobs/new'));
    const buffer = Buffer.from(
      [
        'id,dose,name',
        ...Array.from({ length: tableRows }, (_, i) => `${i},${i / 7},sample ${i}`),
      ].join('\n'),
    );
    const file = join(folder, 'large.csv');
    await writeFile(file, buffer);
    await page.getByLabel('Input type').selectOption('table');
    const chooser = await page.getByLabel('Table file').elementHandle();
    await measure(`a table of ${tableRows.toLocaleString('en')} rows`, async () => {
      await chooser!.setInputFiles(file);
      await page.locator('.table-preview').waitFor();
    });
  } finally {
    await Promise.allSettled([profile, donor].map((each) => each.close()));
    await rm(folder, { recursive: true });
  }
}

const say = (met: boolean, figure: string) =>
  console.log(`${met ? 'met    ' : 'NOT met'}  ${figure}`);

/** The scripts needed for the first render. The kernel and PeerJS load after them. */
async function firstScriptKilobytes(page: Page): Promise<number> {
  const html = (await (await page.request.get(page.url())).text()).replaceAll(
    /<link[^>]*fetchpriority="low"[^>]*>/g,
    '',
  );
  const loaded = await page.evaluate(() =>
    (performance.getEntriesByType('resource') as PerformanceResourceTiming[]).map(
      ({ name, encodedBodySize }) => [new URL(name).pathname, encodedBodySize] as const,
    ),
  );
  return (
    [...new Map(loaded)].reduce(
      (sum, [path, bytes]) => (path.endsWith('.js') && html.includes(path) ? sum + bytes : sum),
      0,
    ) / 1_000
  );
}
