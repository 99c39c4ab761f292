import { expect, test } from 'vitest';
import { DownloadMeter } from './download-meter.ts';
import { progressLine } from './progress-bar.ts';

test('the bar shows the available figures and fits the terminal width', () => {
  const progress = {
    items: 2_000,
    committed: 500,
    running: 3,
    failed: 1,
    ratePerSecond: 12.4,
    etaSeconds: 121,
  };
  const status = {
    id: '',
    name: '',
    reason: '',
    closable: true,
    others: 2,
    state: 'running',
    progress,
  } as const;
  expect(progressLine(status, 100)).toBe(
    '######.................. 500 of 2,000  1 failed  12/s  3 min left',
  );
  expect(progressLine(status, 20)).toHaveLength(19);
  const meter = new DownloadMeter();
  const files = [{ index: 0, path: 'a', bytes: new Uint8Array(2 ** 21) }];
  meter.add({ chunks: [], files, ranges: [[0, 1]] }, 60_000);
  expect(meter.read(61_000)).toBeUndefined();
  meter.add({ chunks: [], files, ranges: [[1, 2]] }, 61_000);
  expect(progressLine(status, 100, meter.read(61_000))).toMatch(/ 4 MB at 2 MB\/s {2}34 min left$/);
  const nothing = {
    ...status,
    others: 0,
    progress: {
      ...progress,
      committed: 0,
      running: 0,
      failed: 0,
      ratePerSecond: 0,
      etaSeconds: null,
    },
  };
  expect(progressLine(nothing, 100)).toBe(
    '........................ 0 of 2,000  no other peers yet',
  );
  const begun = { ...nothing.progress, running: 1 };
  expect(progressLine({ ...status, state: 'queued', progress: begun }, 100)).toMatch(/ running$/);
});
