// A uPlot chart in the page's colours. Loaded lazily with the first chart.
import { useEffect, useRef } from 'react';
import './repair-language.ts';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { formatSignificant } from '../../data/text/format.ts';
import { isDivisible } from './histogram.ts';

export interface PlotSeries {
  readonly name: string;
  /** As long as `x`; NaN marks a gap. */
  readonly y: ArrayLike<number>;
  /** A CSS custom property, such as '--tide'. */
  readonly colour: string;
  /** 'edge' is the boundary of a filled band. */
  readonly kind: 'line' | 'area' | 'points' | 'bars' | 'edge';
}

export interface PlotChartProps {
  readonly label: string;
  readonly x: ArrayLike<number>;
  readonly series: readonly PlotSeries[];
  /** Indices of two series between which the area is filled. */
  readonly bands?: readonly (readonly [upper: number, lower: number])[];
  readonly xLabel: string;
  readonly yLabel: string;
  readonly height: number;
  /** The vertical axis begins at zero. */
  readonly zero?: boolean;
  readonly mark?: number | null;
  readonly formatX?: (x: number) => string;
}

/** Significant digits of axis labels. */
const axisDigits = 6;

export function PlotChart(props: PlotChartProps) {
  const host = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot | null>(null);
  const { x, series, label, xLabel, yLabel, height } = props;
  // A new shape needs a new uPlot instance; new data only needs a redraw.
  const shape = JSON.stringify([
    series.map(({ name, colour, kind }) => [name, colour, kind]),
    props.bands ?? [],
    xLabel,
    yLabel,
    height,
    props.zero,
    props.mark,
  ]);
  const latest = useRef(props);
  useEffect(() => {
    latest.current = props;
  });
  useEffect(() => {
    const element = host.current!;
    const dark = matchMedia('(prefers-color-scheme: dark)');
    const draw = () => {
      chart.current?.destroy();
      chart.current = new uPlot(
        optionsOf(latest.current, element),
        dataOf(latest.current),
        element,
      );
    };
    draw();
    const sized = new ResizeObserver(() =>
      chart.current?.setSize({ width: element.clientWidth, height }),
    );
    sized.observe(element);
    dark.addEventListener('change', draw);
    return () => {
      sized.disconnect();
      dark.removeEventListener('change', draw);
      chart.current?.destroy();
      chart.current = null;
    };
  }, [shape, height]);
  useEffect(() => {
    chart.current?.setData(dataOf(latest.current));
  }, [x, series]);
  return <div ref={host} className={`plot plot-${height}`} role="img" aria-label={label} />;
}

const dataOf = ({ x, series }: PlotChartProps): uPlot.AlignedData => [
  Float64Array.from(x),
  // uPlot represents a gap as null; NaN would stretch the axis.
  ...series.map(({ y }) => Array.from(y, (value) => (Number.isFinite(value) ? value : null))),
];

function optionsOf(
  { x: xs, series, bands, xLabel, yLabel, height, zero, mark, formatX }: PlotChartProps,
  element: HTMLElement,
): uPlot.Options {
  const style = getComputedStyle(element);
  const colour = (name: string) => style.getPropertyValue(name).trim();
  // Bars cover adjacent ranges, so they almost touch. A single bar is capped, or it would fill the
  // chart.
  const barPixelsMax = xs.length > 1 ? Infinity : 100;
  const barWidth = series.some(({ kind }) => kind === 'bars')
    ? xs.length > 1
      ? xs[1]! - xs[0]!
      : 1
    : 0;
  const font = `12px ${style.fontFamily}`;
  const axis = {
    stroke: colour('--mute'),
    font,
    labelFont: font,
    grid: { stroke: colour('--line'), width: 1 },
    ticks: { stroke: colour('--line'), width: 1 },
  };
  return {
    width: element.clientWidth || 600,
    height,
    legend: { show: false },
    cursor: { points: { size: 6 }, drag: { x: false, y: false } },
    scales: {
      x: {
        time: false,
        range: (_, min, max) => {
          if (barWidth > 0) return [min - barWidth / 2, max + barWidth / 2];
          return min < max && !isDivisible(min, max) ? rangeOf(min, max, false) : [min, max];
        },
      },
      y: {
        range: (_, min, max) =>
          rangeOf(Math.min(min, mark ?? min), Math.max(max, mark ?? max), zero === true),
      },
    },
    axes: [
      {
        ...axis,
        label: xLabel,
        labelSize: 18,
        size: 30,
        // Formatted labels, such as '1 min 40 s', are wider than numbers.
        ...(formatX && { space: 76 }),
        values: (_, ticks) =>
          ticks.map((tick) =>
            formatX === undefined ? formatSignificant(tick, axisDigits) : formatX(tick),
          ),
      },
      {
        ...axis,
        label: yLabel,
        labelSize: 18,
        size: 62,
        values: (_, ticks) => ticks.map((tick) => formatSignificant(tick, axisDigits)),
      },
    ],
    series: [
      {},
      ...series.map(({ name, colour: named, kind }): uPlot.Series => {
        const stroke = colour(named);
        const shared = { label: name, stroke, width: 2 };
        if (kind === 'points')
          return {
            ...shared,
            width: 0,
            paths: () => null,
            points: { show: true, size: 4, fill: stroke, stroke },
          };
        if (kind === 'bars')
          return {
            ...shared,
            width: 0,
            fill: stroke,
            paths: uPlot.paths.bars!({ size: [0.92, barPixelsMax] }),
            points: { show: false },
          };
        if (kind === 'edge')
          return { ...shared, width: 0.5, stroke: `${stroke}66`, points: { show: false } };
        return {
          ...shared,
          ...(kind === 'area' && { fill: `${stroke}44` }),
          points: { show: false },
        };
      }),
    ],
    ...(bands !== undefined && {
      bands: bands.map(([upper, lower]) => ({
        series: [upper + 1, lower + 1] as [number, number],
        fill: `${colour(series[upper]!.colour)}33`,
      })),
    }),
    hooks: {
      draw: [
        (plot) => {
          if (mark === null || mark === undefined) return;
          const y = plot.valToPos(mark, 'y', true);
          const { ctx, bbox } = plot;
          ctx.save();
          ctx.strokeStyle = colour('--dusk');
          ctx.setLineDash([6, 5]);
          ctx.lineWidth = 1.5;
          ctx.beginPath();
          ctx.moveTo(bbox.left, y);
          ctx.lineTo(bbox.left + bbox.width, y);
          ctx.stroke();
          ctx.restore();
        },
      ],
    },
  };
}

/** An axis range with padding at both ends. Never empty. */
function rangeOf(min: number, max: number, zero: boolean): [number, number] {
  if (!Number.isFinite(min) || !Number.isFinite(max)) return [0, 1];
  const low = zero ? Math.min(0, min) : min;
  const high = isDivisible(low, max) ? max : max + (Math.abs(max) || 1);
  const padding = (high - low) * 0.06;
  return [zero && low === 0 ? 0 : low - padding, high + padding];
}
