// With the default limits, in virtual time.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { defaultServerLimits as limits } from '../limits.ts';
import { QuotaShaper, type Flow } from './quota-shaper.ts';

const mib = 2 ** 20;
const quota = limits.relayBytesPerDayMax;
const refillPerMinute = quota / 1_440;
const heavy: Flow = ['store', 'heavy', 'link', 'data'];

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** After ten minutes in which `flows` took all that they could. */
function exhaustedBy(...flows: Flow[]) {
  const shaper = new QuotaShaper(limits, Date.now);
  let usedBytes = 0;
  for (let second = 0; second < 600; second++) {
    for (const bytes of [mib, 1_024])
      for (const flow of flows) while (shaper.take(flow, bytes)) usedBytes += bytes;
    vi.advanceTimersByTime(1_000);
  }
  /** Sends each frame as soon as the last has passed. */
  const stream = (flow: Flow, frameBytes: number) => {
    const passed = { bytes: 0 };
    const send = () => {
      while (shaper.take(flow, frameBytes)) passed.bytes += frameBytes;
      shaper.delay(flow, frameBytes, () => {
        passed.bytes += frameBytes;
        send();
      });
    };
    send();
    return passed;
  };
  return { shaper, usedBytes, stream };
}

test('a heavy user gets most of the quota, and then continues at the refill rate', () => {
  const { usedBytes, stream } = exhaustedBy(heavy);
  expect(usedBytes / quota).toBeCloseTo(0.9, 1);
  const passed = stream(heavy, 8_192);
  vi.advanceTimersByTime(60_000);
  expect(passed.bytes / refillPerMinute).toBeCloseTo(0.9, 1);
});

test('the quota refills continuously, up to one day’s worth', () => {
  const { shaper } = exhaustedBy(heavy);
  vi.advanceTimersByTime(8 * 3_600_000);
  expect(shaper.leftBytes / quota).toBeCloseTo(0.4);
  vi.advanceTimersByTime(48 * 3_600_000);
  expect(shaper.leftBytes).toBe(quota);
});

test('a store that has used up the quota on one reader serves a newcomer at once', () => {
  const { stream } = exhaustedBy(heavy);
  stream(heavy, 8_192);
  expect(stream(['store', 'newcomer', 'link', 'data'], mib).bytes).toBe(30 * mib);
});

test('a heavy user’s control messages do not wait', () => {
  const { shaper, stream } = exhaustedBy(heavy);
  stream(heavy, 500);
  expect(shaper.take(['store', 'heavy', 'link', 'control'], 500)).toBe(true);
});

test('an address gains nothing from many recipients or large frames once the reserve is gone', () => {
  const flows = Array.from({ length: 20 }, (_, i): Flow => [
    'greedy',
    `recipient ${i}`,
    'link',
    'data',
  ]);
  const { shaper, usedBytes, stream } = exhaustedBy(...flows);
  expect(usedBytes).toBeLessThanOrEqual(quota + 10 * refillPerMinute);
  expect(shaper.leftBytes).toBeLessThan(2 * mib);
  for (const flow of flows) stream(flow, 131_072);
  const passed = stream(['store', 'newcomer', 'link', 'data'], 8_192);
  vi.advanceTimersByTime(60_000);
  expect(passed.bytes / refillPerMinute).toBeGreaterThan(0.45);
});

test('a frame never overtakes a delayed one of its link', () => {
  const { shaper } = exhaustedBy(heavy);
  const flow: Flow = ['store', 'newcomer', 'link', 'data'];
  const order: number[] = [];
  for (const bytes of [50_000, 10]) shaper.delay(flow, bytes, () => order.push(bytes));
  expect(shaper.take(flow, 10)).toBe(false);
  vi.runAllTimers();
  expect(order).toEqual([50_000, 10]);
});

test('floods hold bounded memory, and leave space for others', () => {
  const { shaper } = exhaustedBy(heavy);
  const forward = vi.fn<() => void>();
  const flows = Array.from({ length: 1_000 }, (_, i): Flow => [
    `${i % 10}`,
    'victim',
    `${i}`,
    'data',
  ]);
  for (const flow of flows) shaper.delay(flow, 131_072, forward);
  expect(shaper.delayedBytes).toBeLessThanOrEqual(limits.relayDelayedBytesMax);
  expect(shaper.delay(heavy, 131_072, forward)).toBe(true);
  for (const flow of flows) shaper.discard(flow);
  vi.runAllTimers();
  expect(forward).toHaveBeenCalledOnce();
  expect(shaper.delayedBytes).toBe(0);
});
