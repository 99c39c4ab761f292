// Measures an idle donor's network traffic, and its browser's CPU time against the same browser
// with an empty page.
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import type { Server } from '../harness/server.ts';
import { browserCpuSeconds } from './browser-cpu-time.ts';
import { trackWebRtcBytes, webRtcBytes } from '../harness/webrtc-bytes.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const windows = 6;
const windowMs = 10_000;
/** The time for a new group to open its links and become idle. */
const settleMs = 30_000;
const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

/** The average share of a core that one browser uses, for each window. */
async function shares(profiles: readonly Profile[]): Promise<number[]> {
  const all = async () =>
    (await Promise.all(profiles.map(({ context }) => browserCpuSeconds(context)))).reduce(
      (sum, each) => sum + each,
      0,
    );
  const found: number[] = [];
  for (let i = 0; i < windows; i++) {
    const [before, began] = [await all(), performance.now()];
    await pause(windowMs);
    const seconds = (await all()) - before;
    found.push(seconds / profiles.length / ((performance.now() - began) / 1_000));
  }
  return found;
}

export async function idle(server: Server): Promise<void> {
  for (const [tabs, target] of [
    [1, 0.01],
    [4, 0.01],
  ] as const) {
    const profiles = await Promise.all(Array.from({ length: tabs }, () => Profile.open()));
    try {
      for (const { context } of profiles)
        for (const page of context.pages()) await trackWebRtcBytes(page);
      const pages = await Promise.all(profiles.map((profile) => profile.tab(server.url)));
      for (const page of pages) await donate(page);
      for (const page of pages) await waitForMembers(page, tabs);
      await pause(settleMs);
      const [carried, began] = [await Promise.all(pages.map(webRtcBytes)), performance.now()];
      const donating = await shares(profiles);
      const seconds = (performance.now() - began) / 1_000;
      const rates = (await Promise.all(pages.map(webRtcBytes))).map(
        (bytes, at) => (bytes - carried[at]!) / seconds / 1_000,
      );
      if (tabs > 1)
        console.log(
          `idle: the line of each of ${tabs} donors carries ${intervalText(bootstrapMedian(rates))} kB/s, both ways`,
        );
      for (const page of pages) await page.goto('about:blank');
      await pause(windowMs);
      const empty = bootstrapMedian(await shares(profiles)).middle;
      const extra = donating.map((share) => share - empty);
      const whose = tabs === 1 ? 'a donor alone' : `each of ${tabs} donors of a group`;
      report(
        `idle: of a core, by ${whose} with nothing to do`,
        bootstrapMedian(extra),
        target,
        `an empty page ${empty.toFixed(3)}`,
        'at most',
      );
    } finally {
      await Promise.allSettled(profiles.map((profile) => profile.close()));
    }
  }
}
