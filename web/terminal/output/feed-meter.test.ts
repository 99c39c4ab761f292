import { expect, test } from 'vitest';
import { FeedMeter } from './feed-meter.ts';
import type { JobStatusReport } from './job-status.ts';

const MiB = 2 ** 20;
const status = (reason: string, committed: number) =>
  ({ state: 'running', reason, progress: { items: 9, committed, failed: 0 } }) as JobStatusReport;

test('the upload of a file in batches is measured against the whole file', () => {
  const position = { takenBytes: 8 * MiB, totalBytes: 120 * MiB };
  const meter = new FeedMeter(() => position, 1_000);
  meter.markSent(5_000);
  expect(meter.overlay(status('Waits for more input.', 9)).reason).toMatch(
    /^Uploading 8 MB of 120 MB at 2 MB\/s, .+ left\. Donors await it\.$/,
  );
  expect(meter.overlay(status('Waiting for storage.', 3)).reason).toBe('Waiting for storage.');

  position.takenBytes = position.totalBytes;
  meter.markSent(60_000);
  expect(meter.overlay(status('', 3))).toEqual(status('', 3));
});
