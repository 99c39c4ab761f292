import { expect, test } from 'vitest';
import { progressLine } from './progress-bar.ts';
import { withBacklog, type JobStatusReport } from './job-status.ts';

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
    activity: { kind: 'running' },
    reason: '',
    closable: true,
    others: 2,
    state: 'running',
    progress,
  } as JobStatusReport;
  expect(progressLine(status, 100)).toBe(
    '######.................. 500 of 2,000  1 failed  12/s  3 min left',
  );
  expect(progressLine(status, 20)).toHaveLength(19);
  const lineFor = (activity: JobStatusReport['activity']) =>
    progressLine(withBacklog({ ...status, activity, reason: 'Why.' }, 104 * 2 ** 20), 100);
  const transfer = { doneBytes: 2 ** 23, totalBytes: 2 ** 24, bytesPerSecond: 2 ** 21 };
  expect(lineFor({ kind: 'waiting', cause: 'no-server' })).toMatch(/12\/s {2}Why\.$/);
  expect(lineFor({ kind: 'downloading', ...transfer })).toBe('500 of 2,000  Why.');
  expect(lineFor({ kind: 'loading', what: 'runtime', ...transfer })).toBe('500 of 2,000  Why.');
  expect(lineFor({ kind: 'uploading', ...transfer, isBehind: true })).toBe(
    'Uploading 8 MB of 120 MB at 2 MB/s, about 60 s left. Donors await it.',
  );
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
