// A uPlot chart in the page's colours. Loaded lazily with the first chart.
import { useEffect, useRef } from 'react';
import './repair-language.ts';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { labelPixels, layoutOf, ticksAcross, ticksOf } from './chart-layout.ts';
import type { ChartData, ChartLayout, Tick } from './chart-layout.ts';

export type { PlotSeries } from './chart-layout.ts';

export interface PlotChartProps extends ChartData {
  readonly label: string;
  readonly height: number;
  readonly formatX?: (x: number) => string;
}

/** uPlot fails on very small and very large ranges, so it gets only positions from 0 to 1. */
interface Drawn extends ChartLayout {
  readonly props: PlotChartProps;
}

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
    x.length > 1,
  ]);
  const latest = useRef(props);
  const drawn = useRef<Drawn | null>(null);
  useEffect(() => {
    latest.current = props;
  });
  useEffect(() => {
    drawn.current = { ...layoutOf(latest.current), props: latest.current };
    chart.current?.setData(dataOf(drawn.current));
    // The range of positions never changes, so uPlot would keep the labels of the earlier data.
    chart.current?.redraw(false, true);
  }, [x, series, shape]);
  useEffect(() => {
    const element = host.current!;
    const dark = matchMedia('(prefers-color-scheme: dark)');
    const draw = () => {
      chart.current?.destroy();
      chart.current = new uPlot(
        optionsOf(() => drawn.current!, element),
        dataOf(drawn.current!),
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
  return <div ref={host} className={`plot plot-${height}`} role="img" aria-label={label} />;
}

const dataOf = ({ xPositions, yScale, props }: Drawn): uPlot.AlignedData => [
  xPositions,
  // uPlot represents a gap as null.
  ...props.series.map(({ y }) =>
    Array.from(y, (value) => (Number.isFinite(value) ? yScale.position(value) : null)),
  ),
];

const ticksOption = (ticks: (plot: uPlot) => readonly Tick[]): uPlot.Axis => ({
  splits: (plot) => ticks(plot).map(({ position }) => position),
  values: (plot) => ticks(plot).map(({ label }) => label),
  // uPlot omits an axis for which it finds no step of this size itself.
  space: 1,
});

function optionsOf(drawn: () => Drawn, element: HTMLElement): uPlot.Options {
  const { x: xs, series, bands, xLabel, yLabel, height, mark } = drawn().props;
  const yTicks = () => ticksOf(drawn().yScale, Math.max(2, height / 60));
  const yAxisPixels = () => labelPixels(yTicks()) + 18;
  const xTicks = ({ width }: uPlot) =>
    ticksAcross(drawn().xScale, width - yAxisPixels() - 50, drawn().props.formatX);
  // A label is centred on its tick, so half of it may reach beyond the axis.
  const overhang = (plot: uPlot) => labelPixels(xTicks(plot)) / 2;
  const style = getComputedStyle(element);
  const colour = (name: string) => style.getPropertyValue(name).trim();
  // Bars cover adjacent ranges, so they almost touch. A single bar is capped, or it would fill the
  // chart.
  const barPixelsMax = xs.length > 1 ? Infinity : 100;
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
    padding: [10, overhang, 0, (plot) => Math.max(0, overhang(plot) - yAxisPixels() - 18)],
    scales: {
      x: { time: false, range: () => drawn().xRange },
      y: { range: () => drawn().yRange },
    },
    axes: [
      { ...axis, ...ticksOption(xTicks), label: xLabel, labelSize: 18, size: 30 },
      { ...axis, ...ticksOption(yTicks), label: yLabel, labelSize: 18, size: yAxisPixels },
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
          const y = plot.valToPos(drawn().yScale.position(mark), 'y', true);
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
