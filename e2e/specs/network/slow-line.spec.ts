// Slow home connections: seconds per megabyte, and a third of a second per round trip.
import { createHash } from 'node:crypto';
import type { Page } from 'playwright';
import {
  collectJobResults,
  expect,
  submitRange,
  test,
  waitingCode,
} from '../../harness/cluster.ts';
import { webRtcBytes } from '../../harness/webrtc-bytes.ts';
import { openThrottledTab } from '../../harness/throttled-tab.ts';
import { digestOf, noise, putNoise } from '../../harness/objects.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

const MiB = 1024 * 1024;
const line = { latencyMs: 80, bytesPerSecond: 100_000 };

// In CI, erasure-coded-storage.test.ts has such lines in virtual time.
test(
  'a file crosses slow links once, no peer is declared dead, and a job runs meanwhile',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    test.setTimeout(360_000);
    const profiles = await Promise.all([0, 1, 2].map(() => cluster.profile({ headless: true })));
    const [from, keeper, reader] = (await Promise.all(
      profiles.map((profile) => openThrottledTab(profile, line, cluster.server.url)),
    )) as [Page, Page, Page];
    await donate(keeper);
    for (const page of [from, keeper, reader]) await waitForMembers(page, 3, 60_000);
    // The keeper's consent crosses the slow line too. Without it, `put` would find no store.
    await from.waitForFunction(() =>
      globalThis.lull.peers().some(({ offer }) => offer?.storage.keeps === true),
    );
    const pages = [from, keeper, reader];
    await Promise.all(pages.map(watchOthers));

    const putting = putNoise(from, 3 * MiB);
    const job = await submitRange(from, 'beside', waitingCode(100), 40);
    expect(await putting).toMatchObject({ copies: 1 });
    const { object } = await putting;
    expect(await collectJobResults(from, job)).toMatchObject({ state: 'done' });
    // Packet loss stalls a connection for a second or two, so a silent peer is suspected, but never
    // declared dead.
    for (const seen of await Promise.all(pages.map(othersSeen))) {
      console.log(
        `doubted in ${((100 * seen.doubted) / seen.looks).toFixed(1)} % of looks at two others`,
      );
      expect(seen).toMatchObject({ missing: 0 });
      expect(seen.looks).toBeGreaterThan(100);
    }

    // Once `put` resolves, other peers have the data.
    await profiles[0]!.kill();
    const before = await webRtcBytes(reader);
    const wanted = {
      size: 3 * MiB,
      sha256: createHash('sha256')
        .update(noise(3 * MiB))
        .digest('hex'),
    };
    expect(await digestOf(reader, object)).toEqual(wanted);
    const came = ((await webRtcBytes(reader)) - before) / (3 * MiB);
    console.log(`${came.toFixed(2)} times the file went over the line of who read it`);
    // Allows for retransmissions. Reading one segment twice would add a third, and reading all twice
    // would double the total.
    expect(came).toBeLessThan(1.5);
  },
);

declare global {
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var seen: { looks: number; doubted: number; missing: number };
}

const watchOthers = (page: Page) =>
  page.evaluate(() => {
    globalThis.seen = { looks: 0, doubted: 0, missing: 0 };
    setInterval(() => {
      const peers = globalThis.lull.peers();
      globalThis.seen.looks++;
      globalThis.seen.missing += 3 - peers.length;
      globalThis.seen.doubted += peers.filter(({ status }) => status !== 'alive').length;
    }, 50);
  });

const othersSeen = (page: Page) => page.evaluate(() => globalThis.seen);
