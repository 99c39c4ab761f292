import { expect, test } from 'vitest';
import { subcodeOfMessage } from './fault-subcodes.ts';

test.each([
  ['The job has expired.', 'job-expired'],
  [
    'A submitter can have at most 700 active jobs. Wait for some to finish, or cancel some.',
    'job-quota',
  ],
  [
    'A submitter can have at most 1000 jobs, including finished ones. Delete some with `lull delete` or on the Jobs page.',
    'job-quota',
  ],
  [
    'The group has reached its limit of 10000 jobs. Delete some with `lull delete` or on the Jobs page.',
    'job-quota',
  ],
  ['This tab is still loading its ledger.', undefined],
])('an open tab that says "%s" means %s', (message, subcode) => {
  expect(subcodeOfMessage(message)).toBe(subcode);
});
