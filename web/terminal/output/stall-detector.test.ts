import { expect, test } from 'vitest';
import { StallDetector } from './stall-detector.ts';

const waiting = { kind: 'waiting', cause: 'no-donor' } as const;
const downloading = {
  kind: 'downloading',
  doneBytes: 1,
  totalBytes: 2,
  bytesPerSecond: 1,
} as const;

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
    return (
      watch.check({ state: 'running', activity: waiting, reason, progress }, at * 30_000) ?? []
    );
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
    [0, 30_000].map((at) =>
      watch.check({ state: 'done', activity: waiting, reason: 'Offline.', progress }, at),
    ),
  ).toEqual([undefined, 'Offline.']);
});

test.each([
  [false, ['15 s', '30 s']],
  [true, []],
])('an upload is reported at intervals, unless a bar shows it (%s)', (hasBar, reported) => {
  const watch = new StallDetector(hasBar);
  const rest = { items: 99, failed: 0, running: 0, ratePerSecond: 0, etaSeconds: null };
  const check = (at: number) =>
    watch.check(
      {
        state: 'uploading',
        activity: { kind: 'preparing', message: '' },
        reason: `${at} s`,
        progress: { ...rest, committed: at },
      },
      at * 1_000,
    );
  expect([0, 5, 15, 20, 30].flatMap((at) => check(at) ?? [])).toEqual(reported);
});

test('a download is reported at intervals too', () => {
  const watch = new StallDetector();
  const progress = {
    items: 1,
    committed: 1,
    failed: 0,
    running: 0,
    ratePerSecond: 0,
    etaSeconds: null,
  };
  const check = (at: number) =>
    watch.check(
      { state: 'done', activity: downloading, reason: `Downloading ${at} MB`, progress },
      at * 1_000,
    );
  expect([0, 11, 15, 16].flatMap((at) => check(at) ?? [])).toEqual(['Downloading 15 MB']);
});
