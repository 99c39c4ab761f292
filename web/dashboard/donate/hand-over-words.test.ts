import { expect, test } from 'vitest';
import { handOverWords } from './hand-over-words.ts';

test('estimates the remaining time only once some bytes have been sent', () => {
  const sending = { state: 'sending', ms: 10_000, bytes: 4_000_000 } as const;
  expect(handOverWords({ ...sending, leftBytes: 3_000_000 })).toContain('about 30 s to go');
  expect(handOverWords({ ...sending, leftBytes: 4_000_000 })).not.toContain('to go');
});
