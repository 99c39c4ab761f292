// Places a chart's data and labels, in the same way for the page and for a saved figure.
import { formatTicks } from '../formatting/numbers.ts';
import { scaleOf, type Scale } from './scale.ts';

export interface PlotSeries {
  readonly name: string;
  /** As long as `x`; NaN marks a gap. */
  readonly y: ArrayLike<number>;
  /** A CSS custom property, such as '--tide'. */
  readonly colour: string;
  /** 'edge' is the boundary of a filled band. */
  readonly kind: 'line' | 'area' | 'points' | 'bars' | 'edge';
}

export interface ChartData {
  readonly x: ArrayLike<number>;
  /** In a histogram, each bar reaches from its `x` to the next, and the last one to here. */
  readonly xEnd?: number;
  readonly series: readonly PlotSeries[];
  /** Indices of two series between which the area is filled. */
  readonly bands?: readonly (readonly [upper: number, lower: number])[];
  readonly xLabel: string;
  readonly yLabel: string;
  /** The vertical axis begins at zero. */
  readonly zero?: boolean;
  readonly mark?: number | null;
}

/** Positions are those of the scales. The ranges add margins to them. */
export interface ChartLayout {
  readonly xScale: Scale;
  readonly yScale: Scale;
  readonly xRange: [number, number];
  readonly yRange: [number, number];
  readonly xPositions: Float64Array;
}

export function layoutOf({ x, xEnd, series, zero = false, mark }: ChartData): ChartLayout {
  const xScale = scaleOf([x, [xEnd ?? Number.NaN]]);
  const ys = [...series.map(({ y }) => y), [mark ?? Number.NaN, zero ? 0 : Number.NaN]];
  const spanned = scaleOf(ys);
  const yScale = zero && spanned.min === spanned.max ? scaleOf([[0, 1]]) : spanned;
  const xPositions = new Float64Array(x).map((value, i) =>
    xEnd === undefined
      ? xScale.position(value)
      : (xScale.position(value) + xScale.position(x[i + 1] ?? xEnd)) / 2,
  );
  const hasCentredBars = xEnd === undefined && series.some(({ kind }) => kind === 'bars');
  const margin = hasCentredBars ? 0.5 / Math.max(1, x.length - 1) : 0.01;
  return {
    xScale,
    yScale,
    xRange: [-margin, 1 + margin],
    yRange: [zero && yScale.min === 0 ? 0 : -0.06, 1.06],
    xPositions,
  };
}

export interface Tick {
  readonly position: number;
  readonly label: string;
}

export function ticksOf(scale: Scale, count: number, format?: (value: number) => string): Tick[] {
  const values = scale.ticks(count);
  const labels = format === undefined ? formatTicks(values) : values.map((value) => format(value));
  return values.map((value, i) => ({ position: scale.position(value), label: labels[i]! }));
}

/** An upper estimate for digits in the charts' fonts. */
export const labelPixels = (ticks: readonly Pick<Tick, 'label'>[]): number =>
  Math.ceil(7.7 * Math.max(0, ...ticks.map(({ label }) => label.length)));

/** As many ticks as fit side by side. */
export function ticksAcross(
  scale: Scale,
  pixels: number,
  format?: (value: number) => string,
): Tick[] {
  for (let count = 10; ; count--) {
    const ticks = ticksOf(scale, count, format);
    const apart = pixels * ((ticks[1]?.position ?? Infinity) - ticks[0]!.position);
    if (count === 1 || apart >= labelPixels(ticks) + 24) return ticks;
  }
}
