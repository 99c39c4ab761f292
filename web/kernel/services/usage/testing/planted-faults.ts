// Generates series with a trend and a daily cycle, plants faults in them, and counts how many are
// found. Used by the tests and the benchmark.
import { seededRandom } from '../../../testing/seeded-random.ts';
import type { fitBaseline, SeriesPoint } from '../anomalies/baseline.ts';
import { DonorSeries } from '../anomalies/donor-series.ts';

const dayMs = 86_400_000;
const faultSamples = 10;
const faultEvery = 200;
const faultsApart = 20;

/**
 * Spreads logarithms unevenly over days, 24 to 144 a day. Day and night differ by 1.5 to 5 times,
 * and the trend is up to 5 % a day.
 */
export function overDays(seed: string, values: readonly number[]): SeriesPoint[] {
  const { fraction } = seededRandom(`${seed} days`);
  const [perDay, size, slope] = [
    24 * 6 ** fraction(),
    0.2 + 0.6 * fraction(),
    0.1 * (fraction() - 0.5),
  ];
  let day = fraction();
  return values.map((value) => {
    day += (0.5 + fraction()) / perDay;
    return {
      at: day * dayMs,
      value:
        value +
        slope * day +
        size * (Math.sin(2 * Math.PI * day) + 0.3 * Math.sin(4 * Math.PI * day + 1)),
    };
  });
}

export const shareFound = (faults: readonly { found: boolean }[]): number =>
  faults.filter(({ found }) => found).length / faults.length;

/** A baseline without trend or cycle, for comparison. */
export const flat: typeof fitBaseline = () => () => 0;

/** The samples at which an alarm is raised. */
export function alarmsIn(
  points: readonly SeriesPoint[],
  fit?: typeof fitBaseline,
): { sample: number; side: 'more' | 'less' }[] {
  const series = new DonorSeries(undefined, fit);
  return points.flatMap((point, sample) => {
    const quiet = (['more', 'less'] as const).filter((side) => !series[side].raised);
    series.add({ range: [sample, sample + 1] }, point);
    return quiet.filter((side) => series[side].raised).map((side) => ({ sample, side }));
  });
}

/** Plants faults of ten samples, and says of each whether it was found while it lasted. */
export function faultsFound(
  points: readonly SeriesPoint[],
  factor: number,
  fit?: typeof fitBaseline,
): { day: number; found: boolean }[] {
  // At random positions, because evenly spaced faults would be a cycle.
  const { fraction } = seededRandom(`faults ${points[0]!.at}`);
  const starts = Array.from(
    { length: points.length / faultEvery },
    (_, nth) =>
      nth * faultEvery +
      faultsApart +
      Math.floor(fraction() * (faultEvery - faultsApart - faultSamples)),
  );
  const isIn = (start: number, sample: number) => sample >= start && sample < start + faultSamples;
  const isFaulty = (sample: number) => starts.some((start) => isIn(start, sample));
  const planted = points.map(({ at, value }, sample) => ({
    at,
    value: value + (isFaulty(sample) ? Math.log(factor) : 0),
  }));
  const alarms = alarmsIn(planted, fit).filter(({ side }) => side === 'more');
  return starts.map((start) => ({
    day: (points[start]!.at - points[0]!.at) / dayMs,
    found: alarms.some(({ sample }) => isIn(start, sample)),
  }));
}
