// Linear scales and round numbers, for every range of doubles.
import { ticks, tickStep } from 'd3-array';

export interface Scale {
  readonly min: number;
  readonly max: number;
  /** 0 at `min` and 1 at `max`; 0.5 if they are equal. */
  readonly position: (value: number) => number;
  /** About `count` round numbers within the range. */
  readonly ticks: (count: number) => number[];
}

/** The scale that spans the finite values of the lists. */
export function scaleOf(lists: readonly ArrayLike<number>[]): Scale {
  let [min, max, areWhole] = [Infinity, -Infinity, true];
  for (const list of lists)
    for (let i = 0; i < list.length; i++) {
      const value = list[i]!;
      if (!Number.isFinite(value)) continue;
      min = Math.min(min, value);
      max = Math.max(max, value);
      areWhole &&= Number.isInteger(value);
    }
  if (min > max) [min, max] = [0, 1];
  const shrink = Number.isFinite(max - min) ? 1 : 0.5;
  return {
    min,
    max,
    position: (value) =>
      min === max ? 0.5 : (value * shrink - min * shrink) / (max * shrink - min * shrink),
    ticks(count) {
      if (min === max) return [min];
      // One tick alone would not tell the scale.
      for (const tried of [count, count + 1, count + 3]) {
        const inside = roundNumbersAround(min, max, tried, areWhole ? 1 : 0).filter(
          (tick) => tick >= min && tick <= max,
        );
        if (inside.length > 1) return inside;
      }
      return [min, max];
    },
  };
}

/** Multiplies by a power of ten in decimal, so that a round number stays round. */
function shifted(value: number, places: number): number {
  const [digits, exponent] = value.toExponential().split('e');
  return Number(`${digits}e${Number(exponent) + places}`);
}

/**
 * Ascending round numbers that divide `min < max` into about `count` steps of at least `stepMin`,
 * and go on beyond both ends.
 *
 * D3 is exact only while its powers of ten are, and while the ends differ within 15 digits. So it
 * gets the range near 1, without the leading digits that nearly equal ends share.
 */
export function roundNumbersAround(
  min: number,
  max: number,
  count: number,
  stepMin: number,
): number[] {
  const magnitude = Math.max(-min, max);
  const origin = (max - min) / magnitude < 1e-12 ? Number(min.toPrecision(12)) : 0;
  const places = Math.floor(Math.log10(Math.max(origin - min, max - origin)));
  const [low, high] = [shifted(min - origin, -places), shifted(max - origin, -places)];
  const finest = Math.max(stepMin, magnitude * Number.EPSILON, Number.MIN_VALUE);
  const step = tickStep(0, Math.max((high - low) / count, shifted(finest, -places)), 1);
  const [from, to] = [low - 3 * step, high + 3 * step];
  const numbers = ticks(from, to, (to - from) / step).map((tick) =>
    Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, origin + shifted(tick, places))),
  );
  return [...new Set(numbers)];
}
