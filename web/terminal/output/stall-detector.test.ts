import { expect, test } from 'vitest';
import { StallDetector } from './stall-detector.ts';

/** Checks every 30 s, with these numbers of finished items and reasons. */
function messages(...checks: [committed: number, reason: string][]): string[] {
  const watch = new StallDetector();
  return checks.flatMap(([committed, reason], at) => {
    const progress = {
      items: 9,
      committed,
      failed: 0,
      running: 0,
      ratePerSecond: 0,
      etaSeconds: null,
    };
    return watch.check({ state: 'running', reason, progress }, at * 30_000) ?? [];
  });
}

test('the reason for a stall is reported whenever it changes', () => {
  expect(messages([1, 'No data.'], [1, 'No data.'], [1, 'No donor.'], [1, 'No data.'])).toEqual([
    'No data.',
    'No donor.',
    'No data.',
  ]);
});

test('progress, a long item, and waiting for more input are not stalls', () => {
  expect(messages([1, 'Busy.'], [2, 'Busy.'], [3, 'Busy.'])).toEqual([]);
  expect(messages([1, ''], [1, ''])).toEqual([]);
  expect(messages([9, 'Waits for more input.'], [9, 'Waits for more input.'])).toEqual([]);
});

test('a finished job whose results cannot be fetched is a stall', () => {
  const watch = new StallDetector();
  const progress = {
    items: 9,
    committed: 9,
    failed: 0,
    running: 0,
    ratePerSecond: 0,
    etaSeconds: null,
  };
  expect(
    [0, 30_000].map((at) => watch.check({ state: 'done', reason: 'Offline.', progress }, at)),
  ).toEqual([undefined, 'Offline.']);
});
