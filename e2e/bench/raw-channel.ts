// A raw RTCDataChannel between two tabs: the baseline for Lull's transfers.
import type { Page } from 'playwright';
import { Profile, waitForMembers } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';
import { browserCpuSeconds } from './browser-cpu-time.ts';

declare global {
  /* oxlint-disable no-var -- a global can only be declared so */
  var dataPlanes: { readonly connection: RTCPeerConnection; readonly channel: RTCDataChannel }[];
  var pump: RTCDataChannel;
  /* oxlint-enable no-var */
}

/** Records the connections that Lull opens from now on. */
export const watchConnections = (profile: Profile): Promise<unknown> =>
  profile.context.addInitScript(() => {
    globalThis.dataPlanes = [];
    const { createDataChannel } = RTCPeerConnection.prototype;
    RTCPeerConnection.prototype.createDataChannel = function (label, options) {
      const channel = createDataChannel.call(this, label, options);
      if (label === 'lull-data') globalThis.dataPlanes.push({ connection: this, channel });
      return channel;
    };
  });

/**
 * Opens a channel on Lull's own connection between the two tabs, on which the receiver requests a
 * number of bytes.
 */
export async function connect(from: Page, to: Page, bytesMax: number): Promise<void> {
  for (const page of [from, to]) {
    // If both tabs have dialled, one of the two connections is closed after a while.
    await page.waitForFunction(
      () =>
        globalThis.dataPlanes.filter(({ channel }) => channel.readyState === 'open').length === 1,
    );
    await page.evaluate(() => {
      const { connection } = globalThis.dataPlanes.find(
        ({ channel }) => channel.readyState === 'open',
      )!;
      const channel = connection.createDataChannel('pump', {
        negotiated: true,
        id: 200,
        ordered: true,
      });
      channel.binaryType = 'arraybuffer';
      globalThis.pump = channel;
    });
  }
  await from.evaluate((sourceBytes) => {
    const chunkBytes = 64 * 1024;
    // The same buffer depth that Lull uses on a fast link.
    const bufferedMax = 3 * 1024 * 1024;
    const channel = globalThis.pump;
    channel.bufferedAmountLowThreshold = bufferedMax / 2;
    const source = new Uint8Array(sourceBytes);
    for (let at = 0; at < sourceBytes; at += chunkBytes)
      crypto.getRandomValues(source.subarray(at, at + chunkBytes));
    // Anonymous, because the development loader wraps named functions in a helper that the page
    // lacks.
    channel.addEventListener(
      'message',
      ({ data }) =>
        void (async () => {
          for (let left = Number(data); left > 0; left -= chunkBytes) {
            if (channel.bufferedAmount >= bufferedMax)
              await new Promise((resolve) =>
                channel.addEventListener('bufferedamountlow', resolve, { once: true }),
              );
            channel.send(source.subarray(left - chunkBytes, left));
          }
        })(),
    );
  }, bytesMax);
  await to.waitForFunction(() => globalThis.pump.readyState === 'open');
}

/** The raw channel's throughput in MiB/s. */
export const pumped = (to: Page, transferBytes: number): Promise<number> =>
  to.evaluate(
    (bytes) =>
      new Promise<number>((resolve) => {
        const channel = globalThis.pump;
        const began = performance.now();
        const kept: ArrayBuffer[] = [];
        let come = 0;
        const over = new AbortController();
        channel.addEventListener(
          'message',
          ({ data }: MessageEvent<ArrayBuffer>) => {
            kept.push(data);
            come += data.byteLength;
            if (come < bytes) return;
            over.abort();
            resolve((1000 * come) / (1024 * 1024) / (performance.now() - began));
          },
          { signal: over.signal },
        );
        channel.send(String(bytes));
      }),
    transferBytes,
  );

export interface TransferCost {
  /** In MiB/s. */
  readonly rate: number;
  /** The CPU time of both ends together. */
  readonly cpuSecondsPerMiB: number;
}

/** Measures a transfer between two new browsers. */
export async function rawChannelCost(mebibytes: number): Promise<TransferCost> {
  const bytes = mebibytes * 2 ** 20;
  const server = await startServer();
  const profiles = await Promise.all([Profile.open(), Profile.open()]);
  try {
    await Promise.all(profiles.map(watchConnections));
    const [from, to] = (await Promise.all(profiles.map((profile) => profile.tab(server.url)))) as [
      Page,
      Page,
    ];
    await Promise.all([from, to].map((page) => waitForMembers(page, 2)));
    await connect(from, to, bytes);
    // The first transfer opens the congestion window, and outlasts the browsers' startup.
    await pumped(to, bytes);
    const cpuSeconds = async () =>
      (await browserCpuSeconds(from.context())) + (await browserCpuSeconds(to.context()));
    const before = await cpuSeconds();
    const rate = await pumped(to, bytes);
    return { rate, cpuSecondsPerMiB: ((await cpuSeconds()) - before) / mebibytes };
  } finally {
    await Promise.allSettled(profiles.map((profile) => profile.close()));
    await server.stop();
  }
}
