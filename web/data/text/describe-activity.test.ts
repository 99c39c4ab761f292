import { expect, test } from 'vitest';
import { describeActivity } from './describe-activity.ts';

test.each([
  [{ kind: 'awaiting-input' }, 'Waits for more input.'],
  [
    { kind: 'waiting', cause: 'audit' },
    "The results are waiting for their audit, which runs only on the submitter's own machine: in a donating tab, or in the Chromium that the terminal, Node and Python start for it.",
  ],
  [
    { kind: 'waiting', cause: 'offline-results' },
    'Some results cannot be read until the browsers that store them are back online.',
  ],
] as const)('%j keeps the message that released clients act on', (activity, message) => {
  expect(describeActivity(activity)).toBe(message);
});

test.each([
  [{ isPartial: true }, 'Downloading the results so far: 92 B of 96 B.'],
  [{ isPartial: false }, 'Downloading 92 B of 96 B.'],
  [{ isPartial: true, what: 'packages' }, 'Downloading packages: 92 B of 96 B.'],
] as const)('a download with %j says what its total covers', (fields, message) => {
  const transfer = { doneBytes: 92, totalBytes: 96, bytesPerSecond: 0 };
  expect(describeActivity({ kind: 'downloading', ...transfer, ...fields })).toBe(message);
});
