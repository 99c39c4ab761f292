import { expect, test } from 'vitest';
import type { ResultBlob } from '../../../protocol/jobs/result-blob.ts';
import { ResultDownload } from './result-download.ts';

const MiB = 2 ** 20;

/** What is shown while the first two of 100 results arrive, a minute apart. */
async function shownFor(size: number, tookMs: number) {
  let nowMs = 0;
  const shown: unknown[] = [];
  const download = new ResultDownload(
    { now: () => nowMs },
    () => 100,
    (sum) => shown.push(sum),
  );
  for (let n = 0; n < 2; n++, nowMs += 60_000)
    await download.track(async (report) => {
      nowMs += tookMs;
      report(size, size);
      return { values: { bytes: new Uint8Array(size), ends: [size] } } as unknown as ResultBlob;
    });
  expect(shown.at(-1)).toBeUndefined();
  return shown.filter(Boolean);
}

test('the size of all results is estimated from the first ones', async () => {
  expect(await shownFor(2 * MiB, 1_000)).toEqual([
    { doneBytes: 4 * MiB, totalBytes: 200 * MiB, bytesPerSecond: 2 * MiB },
  ]);
});

test('small or fast downloads are not shown', async () => {
  expect([await shownFor(100, 1_000), await shownFor(2 * MiB, 10)]).toEqual([[], []]);
});
