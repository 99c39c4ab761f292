import { expect, test } from 'vitest';
import { codeCacheBytesMax } from '../../../web/protocol/sandbox/code-cache.ts';
import { BytecodeCache } from './bytecode-cache.ts';

const key = '0123456789abcdef';

/** A loading Worker's cache, whose requests for newer entries `newer` serves. */
function loading(newer: () => Promise<ArrayBuffer>, entries = new ArrayBuffer(0)) {
  const appended: Uint8Array[] = [];
  const blocks: (Promise<void> | undefined)[] = [];
  const cache = new BytecodeCache({ entries, newer, append: (entry) => appended.push(entry) });
  const beginLoad = () => cache.beginLoad({ blockOn: (promise) => blocks.push(promise) });
  beginLoad();
  return { cache, appended, blocks, beginLoad };
}

const nothing = async () => new ArrayBuffer(0);

function entryOf(bytecode: Uint8Array): ArrayBuffer {
  const { cache, appended } = loading(nothing);
  cache.store(key, bytecode);
  return appended[0]!.buffer as ArrayBuffer;
}

test('waits for what another Worker has compiled, with one request at a time', async () => {
  const { cache, blocks } = loading(async () => entryOf(Uint8Array.of(1, 2)));
  expect([cache.awaitNewer(), cache.awaitNewer(), cache.isFetching()]).toEqual([true, true, true]);
  expect(blocks[1]).toBe(blocks[0]);
  await blocks[0];
  expect([cache.isFetching(), cache.load(key)]).toEqual([false, Uint8Array.of(1, 2)]);
  expect(cache.awaitNewer()).toBe(true);
});

test.each([
  ['an empty', nothing],
  ['an unreadable', () => Promise.reject(new Error('NotReadableError'))],
])('compiles for itself after %s response, until the next job', async (_, newer) => {
  const { cache, blocks, beginLoad } = loading(newer);
  cache.awaitNewer();
  await blocks[0];
  expect(cache.awaitNewer()).toBe(false);
  beginLoad();
  expect(cache.awaitNewer()).toBe(true);
});

test('does not wait for entries that a full cache cannot take', () => {
  const full = entryOf(new Uint8Array(codeCacheBytesMax - 4_096));
  expect(loading(nothing, full).cache.awaitNewer()).toBe(false);
});
