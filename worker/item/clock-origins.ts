// Where an item's clocks start, in nanoseconds. Programs call `srand(time(0))`, and many items start
// within a second, so each item gets a second of its own.
import { itemRandom } from './random.ts';

export interface OriginOptions {
  readonly seed: string;
  readonly seeded?: true | undefined;
  /** How many items the job has, unless it is open. */
  readonly items?: number | undefined;
}

const [hourSeconds, daySeconds] = [3_600, 86_400];

/**
 * An instant near `nowMs`. Each day (in UTC) is cut into periods with just enough seconds for all
 * items, and an item has the same place in every period. So the date is true, the error is less than
 * a period, and two items never share a second, whenever they start.
 */
export function trueOrigin(
  { seed, seeded, items }: OriginOptions,
  index: number,
  nowMs: number,
): bigint {
  let period: number;
  let place: number;
  if (items !== undefined) {
    // A seeded run repeats as long as its period lasts.
    period = Math.min(Math.max(items, seeded ? hourSeconds : 1), daySeconds);
    while (daySeconds % period !== 0) period++;
    place = shuffled(seed, index, period);
  } else {
    // An open job may have any size. Its first items take the even seconds, and the rest the odd.
    const isEarly = index < hourSeconds / 2;
    period = isEarly ? hourSeconds : daySeconds;
    place = 2 * shuffled(seed, index, period / 2) + (isEarly ? 0 : 1);
  }
  return withFraction(seed, index, BigInt(Math.floor(nowMs / 1_000 / period) * period + place));
}

/** 388 days: wide enough that two jobs rarely share a second. */
const windowBits = 25;

/** An instant long before `epochMs`. */
export function arbitraryOrigin(seed: string, index: number, epochMs: number): bigint {
  const secondsBack = index - (index % 2 ** windowBits) + permuted(seed, index, windowBits);
  const seconds = BigInt.asUintN(32, BigInt(Math.floor(epochMs / 1_000) - secondsBack));
  return withFraction(seed, index, seconds);
}

const withFraction = (seed: string, index: number, seconds: bigint): bigint =>
  seconds * 1_000_000_000n +
  BigInt(Math.floor(itemRandom(seed, index, undefined, 'clock')() * 1e9));

/** A keyed permutation of the index modulo `count`, by cycle walking. */
function shuffled(seed: string, index: number, count: number): number {
  const bits = Math.ceil(Math.log2(count));
  let value = index % count;
  do value = permuted(seed, value, bits);
  while (value >= count);
  return value;
}

/**
 * A keyed permutation of the index's low bits. Evenly spaced seeds would correlate the streams of
 * linear generators such as rand().
 */
export function permuted(seed: string, index: number, bits: number): number {
  const size = 2 ** bits;
  const key = itemRandom(seed, -1, undefined, 'clock');
  let value = index % size;
  for (let round = 0; round < 4; round++) {
    value = Math.imul(value ^ (key() * size), 0x9e37_79b1) & (size - 1);
    value ^= value >>> 13;
  }
  return value;
}
