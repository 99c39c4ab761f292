// Measures `lull.get` of 64 MiB from another tab against a raw RTCDataChannel, in alternating
// pairs, from the request to the last byte at the receiver. For fairness the raw channel also sends
// 64 MiB of distinct memory, which the receiver retains. Before each run, garbage is collected and
// a second's pause lets writes reach the disk. Both use the same connection, because two
// connections may differ (IPv4 or IPv6) by more than the effect measured.
//
// Lull is slower on two cores because the raw channel alone saturates them. Lull also verifies and
// stores the bytes, which wakes the browser's network threads more often, for fewer packets each
// time. Larger chunks, a deeper channel or skipping the Blob do not help.
import type { Page } from 'playwright';
import type { ObjectRef } from '../../web/client/api/types.ts';
import { Profile, donate, waitForMembers } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';
import { browserCpuSeconds } from './browser-cpu-time.ts';
import { connect, pumped, watchConnections } from './raw-channel.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

const MiB = 1024 * 1024;
const transferBytes = 64 * MiB;
const pairs = 24;

export async function transfer(): Promise<void> {
  const server = await startServer();
  const profiles = await Promise.all([Profile.open(), Profile.open()]);
  try {
    await Promise.all(profiles.map(watchConnections));
    const [from, to] = (await Promise.all(profiles.map((profile) => profile.tab(server.url)))) as [
      Page,
      Page,
    ];
    // The sender donates, so that it stores what it puts. The receiver does not.
    await donate(from);
    await from.evaluate(() => globalThis.lull.donate(true, { storageMiB: 4_096 }));
    await Promise.all([from, to].map((page) => waitForMembers(page, 2)));
    await connect(from, to, transferBytes);
    const measure = async (run: () => Promise<number>): Promise<Run> => {
      await settled([from, to]);
      const before = await cpuSeconds([from, to]);
      const rate = await run();
      return { rate, cpu: (await cpuSeconds([from, to])) - before };
    };
    const raw = () => measure(() => pumped(to, transferBytes));
    const lull = async () => {
      const ref = await putOne(from);
      return measure(() => got(to, ref));
    };
    await raw();
    await lull();
    const runs: { readonly raw: Run; readonly lull: Run }[] = [];
    for (let pair = 0; pair < pairs; pair++) {
      // Alternate which of the two runs first.
      const first = pair % 2 === 0 ? undefined : await raw();
      const second = await lull();
      runs.push({ lull: second, raw: first ?? (await raw()) });
    }
    const of = (read: (run: Run) => number) =>
      [
        median(runs.map((pair) => read(pair.lull))),
        median(runs.map((pair) => read(pair.raw))),
      ] as const;
    const [rates, cpus] = [of(({ rate }) => rate), of(({ cpu }) => cpu)];
    report(
      'transfer of 64 MiB between two tabs, to a raw data channel',
      bootstrapMedian(runs.map((pair) => pair.lull.rate / pair.raw.rate)),
      0.9,
      `median ${rates[0].toFixed(1)} MiB/s, raw ${rates[1].toFixed(1)} MiB/s; ${cpus[0].toFixed(2)} CPU s of both browsers, raw ${cpus[1].toFixed(2)}`,
    );
    console.log(
      `         CPU seconds, raw to Lull: ${intervalText(bootstrapMedian(runs.map((pair) => pair.raw.cpu / pair.lull.cpu)))}`,
    );
  } finally {
    await Promise.allSettled(profiles.map((profile) => profile.close()));
    await server.stop();
  }
}

interface Run {
  /** MiB/s. */
  readonly rate: number;
  /** Summed over all threads of both browsers. */
  readonly cpu: number;
}

/** Waits until the pages and their browsers have finished all earlier work. */
async function settled(pages: readonly Page[]): Promise<void> {
  for (const page of pages) await page.requestGC();
  await new Promise((resolve) => void setTimeout(resolve, 1_000));
}

const cpuSeconds = async (pages: readonly Page[]): Promise<number> =>
  (await Promise.all(pages.map((page) => browserCpuSeconds(page.context())))).reduce(
    (sum, each) => sum + each,
    0,
  );

/** Stores a new object that no other tab has had. */
const putOne = (from: Page): Promise<ObjectRef> =>
  from.evaluate(async (bytes) => {
    const parts: Uint8Array<ArrayBuffer>[] = [];
    const partBytes = 64 * 1024;
    for (let at = 0; at < bytes; at += partBytes)
      parts.push(crypto.getRandomValues(new Uint8Array(partBytes)));
    return globalThis.lull.put(new Blob(parts));
  }, transferBytes);

/** The throughput in MiB/s of getting an object that only the other tab has. */
const got = (to: Page, ref: ObjectRef): Promise<number> =>
  to.evaluate(async (wanted) => {
    const began = performance.now();
    const blob = await globalThis.lull.get(wanted);
    if (blob.size !== wanted.size) throw new Error(`${blob.size} bytes came`);
    return (1000 * blob.size) / (1024 * 1024) / (performance.now() - began);
  }, ref);
