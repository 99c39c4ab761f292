// Measures a visitor's first job, from the click to its last tile, relative to the tiles' own time.
import { Profile, waitForMembers } from '../harness/profile.ts';
import type { Server } from '../harness/server.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const pairs = 3;

export async function firstPicture(server: Server): Promise<void> {
  const [alone, beside]: [number[], number[]] = [[], []];
  while (beside.length < pairs) {
    alone.push(await timeToWork(server, 1));
    beside.push(await timeToWork(server, 2));
  }
  report(
    'the first picture beside a new donor, relative to its work',
    bootstrapMedian(beside),
    1.2,
    `alone ${intervalText(bootstrapMedian(alone))}`,
    'at most',
  );
}

/** A second tab has just begun to donate, so it stores data but does not compute yet. */
async function timeToWork(server: Server, tabs: 1 | 2): Promise<number> {
  const profiles = await Promise.all(Array.from({ length: tabs }, () => Profile.open()));
  try {
    const pages = await Promise.all(profiles.map((profile) => profile.tab(server.url)));
    const page = pages[0]!;
    await waitForMembers(page, tabs);
    await pages[1]?.getByRole('button', { name: 'Start donating' }).click();
    await page.getByRole('button', { name: 'Compute a picture here' }).click();
    const began = Date.now();
    await page.waitForURL(/jobs\/[0-9a-f]{64}/);
    return await page.evaluate(async (clickedAt) => {
      const job = await globalThis.lull.find(location.pathname.slice(-64));
      await job.done;
      const tookMs = Date.now() - clickedAt;
      return tookMs / (await job.timing()).ms.computing;
    }, began);
  } finally {
    await Promise.allSettled(profiles.map((profile) => profile.close()));
  }
}
