import { expect, test } from 'vitest';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { expiryWarning } from './expiry-warning.ts';

const dayMs = 86_400_000;

function warningOn(day: number, daysLeft: number | null, softExpiry?: true) {
  const manifest = { createdAt: 0, expires: 14 * dayMs, softExpiry };
  const job = { manifest, state: 'running', items: 2, committed: 1, failed: 0 } as JobSummary;
  return expiryWarning(job, daysLeft && daysLeft * 86_400, day * dayMs);
}

test('the warning depends on the estimated end, and on who chose the date', () => {
  expect([warningOn(1, 12, true), warningOn(1, null)]).toEqual([undefined, undefined]);
  expect(warningOn(1, 220, true)).toContain('An open tab extends it');
  expect(warningOn(3, 12)).toContain('Keep it longer, or it is lost');
  expect(warningOn(15, null, true)).toContain('only while there is room');
  expect(warningOn(15, null)).toContain('has expired');
});
