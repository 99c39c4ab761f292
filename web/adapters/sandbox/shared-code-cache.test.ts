import { beforeEach, expect, test } from 'vitest';
import { codeCacheBytesMax } from '../../protocol/sandbox/code-cache.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { SharedCodeCache, stallMsMax, waitMsMax } from './shared-code-cache.ts';

let clock: VirtualClock;
let cache: SharedCodeCache;

beforeEach(() => {
  clock = new VirtualClock();
  cache = new SharedCodeCache(clock, () => undefined);
});

/** A sandbox that is loading, and has missed a module. */
function missing() {
  const slot = cache.open();
  let response: Promise<Blob>;
  const ask = () => void (response = slot.newer());
  const received = async () => {
    await clock.advance(0);
    return (await Promise.race([response, Promise.resolve(undefined)]))?.text() ?? 'waiting';
  };
  slot.beginLoad();
  ask();
  return { ...slot, ask, received, add: (text: string) => slot.append(new Blob([text])) };
}

const receivedBy = async (...sandboxes: ReturnType<typeof missing>[]) => {
  const texts: string[] = [];
  for (const { received } of sandboxes) texts.push(await received());
  return texts;
};

test('the first sandbox to miss compiles, and the others get each of its entries once', async () => {
  const [first, fast, slow] = [missing(), missing(), missing()];
  expect(await receivedBy(first, fast, slow)).toEqual(['', 'waiting', 'waiting']);
  first.add('a');
  expect(await receivedBy(fast, slow)).toEqual(['a', 'a']);
  fast.ask();
  first.add('b');
  first.add('c');
  slow.ask();
  expect(await receivedBy(fast, slow)).toEqual(['b', 'bc']);
  expect(await cache.open().initial.text()).toBe('abc');
});

test('one other takes over when the first has loaded or died', async () => {
  const [first, second, third] = [missing(), missing(), missing()];
  first.endLoad();
  expect(await receivedBy(second, third)).toEqual(['', 'waiting']);
  second.add('a');
  expect(await third.received()).toBe('a');
});

test('all compile for themselves once the first has stalled', async () => {
  const [first, second, third] = [missing(), missing(), missing()];
  await clock.advance(stallMsMax - 1);
  first.add('a');
  second.ask();
  third.ask();
  await clock.advance(stallMsMax - 1);
  expect(await receivedBy(second, third)).toEqual(['waiting', 'waiting']);
  await clock.advance(1);
  expect(await receivedBy(second, third)).toEqual(['', '']);
});

test('a load waits for a limited time, however long another goes on compiling', async () => {
  const [first, second] = [missing(), missing()];
  for (let ms = 0; ms < waitMsMax; ms += 1_000) {
    expect(await second.received()).toBe('waiting');
    await clock.advance(1_000);
    first.add('a');
    second.ask();
  }
  second.ask();
  expect(await second.received()).toBe('');
  expect(second.waitedMs()).toBe(waitMsMax);
});

test('an item gets newer entries, but never waits for them', async () => {
  const [first, second] = [missing(), missing()];
  await clock.advance(1);
  second.endLoad();
  expect([await second.received(), second.waitedMs()]).toEqual(['', 0]);
  first.add('a');
  second.ask();
  expect(await second.received()).toBe('a');
});

test('what several sandboxes have compiled is stored once', async () => {
  const [first, second] = [missing(), missing()];
  second.add('a');
  first.add('a');
  first.endLoad();
  second.endLoad();
  first.add('b');
  second.add('b');
  expect(await cache.open().initial.text()).toBe('ab');
});

test('sandboxes cannot overfill it together', () => {
  cache.open().append(new Blob([new Uint8Array(codeCacheBytesMax)]));
  cache.open().append(new Blob(['a']));
  expect(cache.bytes).toBe(codeCacheBytesMax);
});
