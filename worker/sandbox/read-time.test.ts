import { expect, test } from 'vitest';
import { VirtualClock } from '../../web/kernel/testing/virtual-clock.ts';
import { ItemTimeout } from './item-timeout.ts';
import { parseMsPerMiB, ReadTime } from './read-time.ts';

const MiB = 2 ** 20;

function setUp() {
  const clock = new VirtualClock();
  const time = new ReadTime(() => clock.now());
  let ids = 0;
  const read = async (file: number, from: number, end: number, tookMs: number) => {
    const id = ids++;
    time.onRequest(id, { file, from, end });
    await clock.advance(tookMs);
    time.onAnswer(id);
  };
  return { clock, time, read };
}

test('a first read is excused with time to parse it, also after another file was read twice', async () => {
  const { time, read } = setUp();
  await read(0, 0, MiB, 30_000);
  await read(0, 0, MiB, 1_000);
  expect(time.excusedMs).toBe(30_000 + parseMsPerMiB);
  await read(1, 0, MiB, 40_000);
  expect(time.excusedMs).toBe(70_000 + 2 * parseMsPerMiB);
});

test('code that reads byte by byte is excused once for each block', async () => {
  const { time, read } = setUp();
  for (let at = 0; at < 100; at++) await read(0, at, at + 1, 10);
  expect(time.excusedMs).toBe(10 + parseMsPerMiB / 16);
});

test('waits that overlap count once, and already while they last', async () => {
  const { clock, time, read } = setUp();
  time.onRequest(-1, { file: 1, from: 0, end: MiB });
  await read(0, 0, MiB, 1_000);
  await clock.advance(500);
  expect(time.excusedMs).toBe(1_500 + parseMsPerMiB);
});

test("an item's signal leaves out its own reads, but not those of earlier items", async () => {
  const { clock, time, read } = setUp();
  await read(0, 0, MiB, 9_000);
  const { signal } = new ItemTimeout(
    1_000,
    clock.now(),
    () => clock.now(),
    (ms, callback) => clock.after(ms, callback),
    time,
  );
  await read(1, 0, MiB, 5_000);
  await clock.advance(999 + parseMsPerMiB);
  expect(signal.aborted).toBe(false);
  await clock.advance(1);
  expect(signal.aborted).toBe(true);
});
