import { expect, test } from 'vitest';
import { databases, isForbidden, profileTexts, serviceWorkers, tabChannel, tabLocks, tabTexts } from './site-data.ts';
import { forbid } from './testing/forbidden.ts';

test('APIs that throw on access count as unavailable', () => {
  expect(isForbidden()).toBe(false);
  const allow = forbid(['localStorage', 'sessionStorage', 'indexedDB', 'navigator', 'BroadcastChannel']);
  const all = [profileTexts(), tabTexts(), databases(), tabLocks(), tabChannel('x'), serviceWorkers()];
  const forbidden = isForbidden();
  allow();
  expect([all, forbidden]).toEqual([Array.from({ length: 6 }, () => undefined), true]);
});
