import { expect, test } from 'vitest';
import { formatHandover } from './handover-message.ts';

test('estimates the remaining time only once some bytes have been sent', () => {
  const sending = { state: 'sending', ms: 10_000, bytes: 4_000_000 } as const;
  expect(formatHandover({ ...sending, leftBytes: 3_000_000 })).toContain('about 30 s to go');
  expect(formatHandover({ ...sending, leftBytes: 4_000_000 })).not.toContain('to go');
});
