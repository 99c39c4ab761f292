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
