import { expect, test } from 'vitest';
import { CheckpointUploadBudget } from './upload-budget.ts';

const MiB = 2 ** 20;

/** The total upload in this many hours if a state of this size is sent whenever allowed. */
function sentIn(hours: number, bytes: number, uploadMiBPerDay: number): number {
  let now = 0;
  let sent = 0;
  const share = new CheckpointUploadBudget(
    () => now,
    () => uploadMiBPerDay,
  );
  while (now < hours * 3_600_000) {
    share.recordUpload(bytes);
    sent += bytes;
    now = Math.max(share.nextUploadAt, now + 10_000);
  }
  return sent / MiB;
}

test('one hour can use most of the daily budget, and a day not much more than all of it', () => {
  expect(sentIn(1, 3 * MiB, 10_240)).toBeGreaterThan(600);
  expect(sentIn(24, 3 * MiB, 10_240)).toBeLessThan(2 * 1_024);
});

test('a small state can be sent every ten seconds, a large one every few minutes', () => {
  const share = new CheckpointUploadBudget(
    () => 0,
    () => 10_240,
  );
  share.recordUpload(2 * MiB);
  expect(share.nextUploadAt).toBeLessThan(10_000);
  share.recordUpload(64 * MiB);
  expect(share.nextUploadAt).toBeGreaterThan(200_000);
  expect(share.nextUploadAt).toBeLessThan(300_000);
});

test('handovers may overdraw the budget up to double, but never the daily allowance', () => {
  let uploadedMiB = 0;
  const share = new CheckpointUploadBudget(
    () => 0,
    () => 1_000,
    () => uploadedMiB,
  );
  share.recordUpload(60 * MiB, 2);
  expect([share.allows(40 * MiB), share.allows(41 * MiB)]).toEqual([true, false]);
  uploadedMiB = 990;
  expect([share.allows(5 * MiB), share.allows(6 * MiB)]).toEqual([true, false]);
});
