// Fits the baseline of a series: a trend plus periodic components, such as a daily cycle. The
// spectrum locates a component roughly, and a bank of narrow filters around it gives its frequency,
// amplitude and phase. The filters use the samples' own times, so gaps do no harm.
import { spectralPeaks } from './spectrum.ts';

export interface SeriesPoint {
  readonly at: number;
  readonly value: number;
}
export type Curve = (at: number) => number;
/** `period`: that of the dominant component, in the unit of `at`; undefined if there is none. */
export type Baseline = Curve & { readonly period?: number | undefined };

const periodicitiesMax = 3;
const peaksTried = 3;
const binsMax = 256;
/** Anything slower is indistinguishable from a trend. */
const cyclesMin = 1.5;
/**
 * A component must explain this many times the variance of one sample. In noise, the best of a few
 * hundred filters explains about 12.
 */
const significance = 20;
/** How far the trend is extrapolated past the last sample, as a share of the time observed. */
const trendReach = 0.25;

/** `points` must be sorted by time. */
export function fitBaseline(points: readonly SeriesPoint[]): Baseline {
  const first = points[0]!.at;
  const span = points.at(-1)!.at - first;
  if (span <= 0) return () => points[0]!.value;
  // From here on, time runs from 0 to 1.
  let residuals = points.map(({ at, value }) => ({ at: (at - first) / span, value }));
  const curves: Curve[] = [];
  const subtract = (curve: Curve): void => {
    curves.push(curve);
    residuals = residuals.map(({ at, value }) => ({ at, value: value - curve(at) }));
  };
  let period: number | undefined;
  subtract(trendOf(residuals));
  for (let i = 0; i < periodicitiesMax; i++) {
    const periodicity = strongestPeriodicityOf(residuals);
    if (periodicity === undefined) break;
    period ??= span / periodicity.cycles;
    subtract(periodicity.curve);
    // An unfinished cycle has tilted the line.
    subtract(trendOf(residuals));
  }
  return Object.assign(
    (at: number) => curves.reduce((sum, curve) => sum + curve((at - first) / span), 0),
    { period },
  );
}

const meanOf = (points: readonly SeriesPoint[], of: (point: SeriesPoint) => number): number =>
  points.reduce((sum, point) => sum + of(point), 0) / Math.max(1, points.length);

/** The least-squares line. */
function trendOf(points: readonly SeriesPoint[]): Curve {
  const [centre, level] = [meanOf(points, ({ at }) => at), meanOf(points, ({ value }) => value)];
  const slope =
    meanOf(points, ({ at, value }) => (at - centre) * value) /
    meanOf(points, ({ at }) => (at - centre) ** 2);
  return (at) => level + slope * (Math.min(at, 1 + trendReach) - centre);
}

function strongestPeriodicityOf(points: readonly SeriesPoint[]): Band | undefined {
  const variance = meanOf(points, ({ value }) => value ** 2);
  if (variance < 1e-6) return undefined;
  const bins = Array.from({ length: Math.min(binsMax, points.length) }, (): SeriesPoint[] => []);
  for (const point of points)
    bins[Math.min(bins.length - 1, Math.floor(point.at * bins.length))]!.push(point);
  const peaks = spectralPeaks(bins.map((bin) => meanOf(bin, ({ value }) => value))).slice(
    0,
    peaksTried,
  );
  const coarse = strongest(points, peaks, 1 / 3);
  if (coarse === undefined || coarse.energy < significance * variance) return undefined;
  return strongest(points, [coarse.cycles], 1 / 24);
}

interface Band {
  readonly cycles: number;
  /** The sum of squares that it explains. */
  readonly energy: number;
  readonly curve: Curve;
}

/** The filter bank: nine filters around each centre, `step` cycles apart. */
function strongest(
  points: readonly SeriesPoint[],
  centres: readonly number[],
  step: number,
): Band | undefined {
  return centres
    .flatMap((centre) =>
      Array.from({ length: 9 }, (_, i) => Math.max(centre, cyclesMin + 4 * step) + (i - 4) * step),
    )
    .map((cycles) => bandOf(points, cycles))
    .toSorted((a, b) => b.energy - a.energy)[0];
}

/** The sine wave of this frequency that fits best. */
function bandOf(points: readonly SeriesPoint[], cycles: number): Band {
  const omega = 2 * Math.PI * cycles;
  // The squares begin at 1, which keeps the wave small where all samples fall on one phase.
  let [cosCos, sinSin, cosSin, withCos, withSin] = [1, 1, 0, 0, 0];
  for (const { at, value } of points) {
    const cos = Math.cos(omega * at);
    const sin = Math.sin(omega * at);
    cosCos += cos * cos;
    sinSin += sin * sin;
    cosSin += cos * sin;
    withCos += value * cos;
    withSin += value * sin;
  }
  const determinant = cosCos * sinSin - cosSin ** 2;
  const a = (withCos * sinSin - withSin * cosSin) / determinant;
  const b = (withSin * cosCos - withCos * cosSin) / determinant;
  return {
    cycles,
    energy: a * withCos + b * withSin,
    curve: (at) => a * Math.cos(omega * at) + b * Math.sin(omega * at),
  };
}
