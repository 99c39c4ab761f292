import { expect, test } from 'vitest';
import { encodeValue } from '../../web/kernel/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { ItemClock, type ClockOptions, type ClockState } from './clock.ts';

const ms = 1_000_000n;

function donor(job: Partial<ClockOptions> = {}, nowMs = 0) {
  const logs: string[] = [];
  const options = {
    seed: 'a1'.repeat(32),
    epochMs: 1.8e12,
    elapsed: () => nowMs,
    log: (line: string) => void logs.push(line),
    ...job,
  };
  return {
    logs,
    compute: (duration: number) => (nowMs += duration),
    clock: (index = 0, saved?: ClockState) => new ItemClock(options, index, saved),
  };
}

test('every item starts in its own second, and the next job in others', () => {
  const seconds = (length: number, job = {}) =>
    Array.from({ length }, (_, index) => donor(job).clock(index).read('wall') / (1_000n * ms));
  expect(new Set(seconds(50_000)).size).toBe(50_000);
  expect(
    new Set([...seconds(500), ...seconds(500, { seed: 'b2'.repeat(32), epochMs: 1.8e12 + 3_000 })])
      .size,
  ).toBe(1_000);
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
  expect(next.logs).toEqual([expect.stringContaining('date is not the real one')]);
});

test('a checked job ignores real time, and logs that once', () => {
  const { clock, compute, logs } = donor({ checked: true });
  const item = clock();
  item.read('monotonic');
  const start = item.read('monotonic');
  compute(500);
  item.state();
  expect(item.read('monotonic') - start).toBe(ms);
  expect(logs).toEqual([expect.stringContaining('1 ms per reading')]);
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
