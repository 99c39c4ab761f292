import { expect, test } from 'vitest';
import { codeCacheBytesMax } from '../../protocol/sandbox/code-cache.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { CodeCacheStore } from './code-cache-store.ts';

test('evicts the least recently used cache when they grow too large together', () => {
  const caches = new CodeCacheStore(new VirtualClock());
  const full = new Blob([new Uint8Array(codeCacheBytesMax)]);
  caches.open('a').append(full);
  caches.open('b').append(full);
  caches.open('a');
  caches.open('c').append(new Blob(['c']));
  expect(['a', 'b', 'c'].map((key) => caches.open(key).initial.size)).toEqual([full.size, 0, 1]);
});
