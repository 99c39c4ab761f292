import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { pinLocaleAndTimeZone } from '../../web/data/values/pin-locale.ts';
import { zoneOffsets } from '../../web/data/values/zone-offsets.ts';
import { coarsen, coarsenClocks } from './coarse-clock.ts';

const microseconds = Array.from({ length: 100_000 }, (_, at) => at);
const stepTimesOf = (secret: number) =>
  microseconds.filter((at) => coarsen((at + 1) / 1_000, secret) !== coarsen(at / 1_000, secret));

test('the clock never runs backwards, and is off by at most a step', () => {
  const readings = microseconds.map((at) => coarsen(at / 1_000, 7));
  expect(readings).toEqual(readings.toSorted((a, b) => a - b));
  expect(readings.filter((ms, at) => Math.abs(ms - at / 1_000) > 0.100_1)).toEqual([]);
  expect(new Set(readings).size).toBeLessThanOrEqual(1_001);
});

test('its steps come at irregular times, which depend on the secret', () => {
  expect(new Set(stepTimesOf(7).map((at) => at % 100)).size).toBeGreaterThan(90);
  expect(stepTimesOf(7)).not.toEqual(stepTimesOf(8));
});

test('dates and their formats follow the coarse clock', () => {
  let fineMs = 0;
  const scope = runInNewContext('globalThis', {
    crypto: { getRandomValues: () => [7] },
    performance: { now: () => fineMs },
    Event: class {
      get timeStamp() {
        return fineMs;
      }
    },
    Temporal: {
      Instant: class {
        get epochNanoseconds() {
          return BigInt(Math.round(fineMs * 1e6));
        }
      },
      Now: { instant: () => new scope.Temporal.Instant() },
    },
  });
  coarsenClocks(scope);
  pinLocaleAndTimeZone(scope, zoneOffsets);
  const format: Intl.DateTimeFormat = new scope.Intl.DateTimeFormat('en', {
    fractionalSecondDigits: 3,
  });
  let early = 0;
  for (let ms = 1; ms < 100; ms++) {
    fineMs = ms - 0.05;
    const expected = Math.floor(coarsen(fineMs, 7));
    if (expected === ms) early++;
    expect(
      [scope.Date.now(), new scope.Date(), format.format(), format.formatToParts()[0]!.value].map(
        Number,
      ),
    ).toEqual(Array(4).fill(expected));
  }
  expect(early).toBeGreaterThan(20);
  expect(format.format(123)).toBe('123');
});
