import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { ItemClock, type ClockOptions, type ClockState } from './clock.ts';

const ms = 1_000_000n;
const today = Date.UTC(2030, 4, 17, 23, 59, 58);
beforeEach(() => void vi.setSystemTime(today));
afterEach(() => void vi.useRealTimers());

function donor(job: Partial<ClockOptions> = {}, nowMs = 0) {
  const options = {
    seed: 'a1'.repeat(32),
    epochMs: 1.8e12,
    version: 5 as const,
    elapsed: () => nowMs,
    ...job,
  };
  return {
    compute: (duration: number) => (nowMs += duration),
    clock: (index = 0, saved?: ClockState) => new ItemClock(options, index, saved),
  };
}

const secondOf = (job: Partial<ClockOptions>, index = 0) =>
  Number(donor(job).clock(index).read('wall') / (1_000n * ms));

test.each([
  [{ items: 1 }, 1, 1],
  [{ items: 7 }, 7, 8],
  [{ items: 1_000 }, 1_000, 1_080],
  [{ items: 7, seeded: true }, 7, 3_600],
  [{ items: 20_000 }, 20_000, 21_600],
  [{}, 1_800, 3_600],
  [{}, 10_000, 86_400],
] as const)('with %j, %i items have their own seconds, within %i s', (job, length, errorMax) => {
  const seconds = Array.from({ length }, (_, index) => {
    // They start at any time, before and after midnight.
    const now = today / 1_000 + ((index * 7_919) % 11) - 5;
    vi.setSystemTime(now * 1_000);
    const second = secondOf(job, index);
    const isTrue = Math.floor(second / 86_400) === Math.floor(now / 86_400);
    return isTrue && Math.abs(second - now) < errorMax ? second : Number.NaN;
  });
  expect(new Set(seconds.filter(Number.isFinite)).size).toBe(length);
});

test('a seed repeats the wall clock within the hour, and the monotonic clock on any day', () => {
  const readingsAt = (now: number) => {
    vi.setSystemTime(now);
    const clock = donor({ seeded: true, items: 5, epochMs: now }).clock(3);
    return [clock.read('monotonic'), clock.read('wall')];
  };
  expect(readingsAt(today - 3_000_000)).toEqual(readingsAt(today));
  expect(readingsAt(today + 1e9)[0]).toBe(readingsAt(today)[0]);
});

test('a checked job starts at its submission', () => {
  expect(secondOf({ checked: true, items: 1 })).toBe(1.8e9);
});

test('files keep their time when an item resumes on a later day', () => {
  const before = donor().clock();
  vi.setSystemTime(today + 1e9);
  expect(donor().clock(0, before.state()).origin).toBe(before.origin);
});

test('a stored job keeps its clock', () => {
  expect(donor({ version: 3 }).clock(7).read('wall')).toBe(1771306836747439365n);
});

test('the first reading of a clock does not depend on when it is taken', () => {
  const { clock, compute } = donor();
  const item = clock();
  for (const name of ['monotonic', 'wall'] as const) {
    compute(1_234);
    expect(item.read(name)).toBe(donor().clock().read(name));
  }
});

test('real time continues on the next donor, and sleep is not CPU time', () => {
  const [first, next] = [donor({}, 9_000), donor({}, 5)];
  const before = first.clock();
  first.compute(1);
  const start = before.read('wall');
  first.compute(300);
  before.sleep(2_000n * ms);
  const after = next.clock(0, decodeValue(encodeValue(before.state())) as ClockState);
  next.compute(40);
  expect(after.read('wall') - start).toBe(2_340n * ms);
  expect(after.read('cpu') / ms).toBe(341n);
});

test('a checked job ignores real time', () => {
  const { clock, compute } = donor({ checked: true });
  const item = clock();
  item.read('monotonic');
  const start = item.read('monotonic');
  compute(500);
  item.state();
  expect(item.read('monotonic') - start).toBe(ms);
});

test('a seeded job repeats its early readings, then catches up with real time', () => {
  const [fast, slow] = [1, 20].map((step) => {
    const { clock, compute } = donor({ seeded: true });
    const item = clock();
    const early = (['wall', 'wall', 'cpu'] as const).map(
      (name) => (compute(step), item.read(name)),
    );
    compute(2_000);
    expect(item.read('cpu') / ms).toBe(BigInt(2_000 + 3 * step));
    return early;
  });
  expect(fast).toEqual(slow);
});

test.each([{}, { seeded: true }, { checked: true }] as const)(
  'clock() is near zero and differs between items: %j',
  (job) => {
    const sinceStart = (item: ItemClock) => -item.read('monotonic') + item.read('monotonic');
    for (const read of [sinceStart, (item: ItemClock) => item.read('cpu')]) {
      const readings = Array.from({ length: 5_000 }, (_, index) => read(donor(job).clock(index)));
      expect(new Set(readings).size).toBe(5_000);
      expect(readings.filter((reading) => reading <= 0n || reading > 3n * ms)).toEqual([]);
    }
  },
);
