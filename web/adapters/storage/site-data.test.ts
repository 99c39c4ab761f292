import { expect, test } from 'vitest';
import {
  databases,
  isSiteDataBlocked,
  localStorageIfAllowed,
  serviceWorkers,
  tabChannel,
  tabLocks,
  sessionStorageIfAllowed,
} from './site-data.ts';
import { blockGlobals } from '../testing/block-globals.ts';

test('APIs that throw on access count as unavailable', () => {
  expect(isSiteDataBlocked()).toBe(false);
  const allow = blockGlobals([
    'localStorage',
    'sessionStorage',
    'indexedDB',
    'navigator',
    'BroadcastChannel',
  ]);
  const all = [
    localStorageIfAllowed(),
    sessionStorageIfAllowed(),
    databases(),
    tabLocks(),
    tabChannel('x'),
    serviceWorkers(),
  ];
  const forbidden = isSiteDataBlocked();
  allow();
  expect([all, forbidden]).toEqual([Array.from({ length: 6 }, () => undefined), true]);
});
