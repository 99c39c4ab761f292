import { expect, test } from 'vitest';
import { dataChunkBytes, dataChunkBytesMin, dataQueueMs } from '../../protocol/limits.ts';
import { SendWindow } from './send-window.ts';

/** Sends for a minute through a queue, and measures the last five seconds. */
function sendOver(bytesPerMs: number, roundTripMs: number, window = new SendWindow(), start = 0) {
  const acks: { at: number; total: number }[] = [];
  let [now, freeAt, total] = [start, start, window.acknowledgedBytes];
  let [measuredBytes, queueMsMax] = [0, 0];
  do {
    while (now < start + 60_000 && !window.isFull) {
      const bytes = window.chunkBytes;
      window.onSent(now, bytes);
      if (now >= start + 55_000) {
        measuredBytes += bytes;
        queueMsMax = Math.max(queueMsMax, freeAt - now);
      }
      freeAt = Math.max(freeAt, now) + bytes / bytesPerMs;
      acks.push({ at: freeAt + roundTripMs, total: (total += bytes) });
    }
    const ack = acks.shift()!;
    window.onAcknowledged((now = ack.at), ack.total);
  } while (acks.length > 0 || now < start + 60_000);
  return { share: measuredBytes / 5_000 / bytesPerMs, queueMsMax, window };
}

test.each([
  [10, 80],
  [10, 300],
  [100, 80],
  [200, 2],
])('a line of %i Mbit/s and %i ms is filled, with a short queue', (mbit, roundTripMs) => {
  const { share, queueMsMax } = sendOver(125 * mbit, roundTripMs);
  expect(share).toBeGreaterThan(0.95);
  expect(queueMsMax).toBeLessThan(1.5 * dataQueueMs);
});

test('the queue shortens again when a line gets slower', () => {
  const { window } = sendOver(2_500, 80);
  expect(sendOver(1_000, 80, window, 61_000).queueMsMax).toBeLessThan(1.5 * dataQueueMs);
});

test('a slow link gets small chunks, so that control messages wait less', () => {
  expect(sendOver(50, 80).window.chunkBytes).toBe(dataChunkBytesMin);
  expect(sendOver(12_500, 80).window.chunkBytes).toBe(dataChunkBytes);
});
