// Renders charts and heat maps as SVG for publication: white background, black text, labelled axes.
// Pure; fonts are the viewer's.
import type { PlotSeries } from './plot-chart.tsx';
import { heatColourOf } from './heat-colours.ts';
import { isDivisible, roundOff, roundStep } from './histogram.ts';
import type { HeatMap } from './result-shapes.ts';

export interface ChartFigure {
  readonly x: ArrayLike<number>;
  readonly series: readonly PlotSeries[];
  readonly bands?: readonly (readonly [upper: number, lower: number])[];
  readonly xLabel: string;
  readonly yLabel: string;
  /** The vertical axis begins at zero. */
  readonly zero?: boolean;
  readonly mark?: number | null;
}

export const [figureWidth, figureHeight] = [720, 440];
const [left, right, top, bottom] = [70, 18, 34, 52];
const inks: Readonly<Record<string, string>> = {
  '--tide': '#0f9d8a',
  '--dusk': '#d98a1f',
  '--violet': '#7a5ca8',
  '--coral': '#d3503f',
  '--sea': '#2f78b0',
  '--moss': '#7d8f2a',
};
const inkOf = (colour: string) => inks[colour] ?? '#5b6966';

const escaped = (text: string) =>
  text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;');
const coordinate = (value: number) => String(Math.round(value * 10) / 10);

/** About `tickCount` round numbers from `min` to `max`. */
export function ticksOf(min: number, max: number, tickCount: number): number[] {
  if (!isDivisible(min, max)) return [];
  const step = roundStep((max - min) / tickCount);
  const first = Math.ceil(min / step - 1e-9);
  const length = Math.floor(max / step + 1e-9) - first + 1;
  return Array.from({ length }, (_, i) => roundOff((first + i) * step));
}

const formatTick = (value: number) =>
  Math.abs(value) >= 1e6 || (value !== 0 && Math.abs(value) < 1e-4)
    ? value.toExponential()
    : String(value);

function rangeOf(
  lists: readonly ArrayLike<number>[],
  more: readonly number[],
): readonly [least: number, most: number] {
  let [min, max] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (const list of [...lists, more])
    for (let i = 0; i < list.length; i++) {
      const value = list[i]!;
      if (!Number.isFinite(value)) continue;
      min = Math.min(min, value);
      max = Math.max(max, value);
    }
  if (min > max) return [0, 1];
  const margin = isDivisible(min, max) ? 0 : (Math.abs(min) || 1) / 2;
  return [min - margin, max + margin];
}

export function chartSvg({
  x,
  series,
  bands = [],
  xLabel,
  yLabel,
  zero = false,
  mark = null,
}: ChartFigure): string {
  const barWidth = x.length > 1 ? x[1]! - x[0]! : 1;
  const isBars = series.some(({ kind }) => kind === 'bars');
  const [xMin, xMax] = rangeOf(
    [x],
    isBars ? [x[0]! - barWidth / 2, x[x.length - 1]! + barWidth / 2] : [],
  );
  const [yLow, yHigh] = rangeOf(
    series.map(({ y }) => y),
    [...(zero ? [0] : []), ...(mark === null ? [] : [mark])],
  );
  const padding = (yHigh - yLow) * 0.04;
  const [yMin, yMax] = [zero && yLow === 0 ? 0 : yLow - padding, yHigh + padding];
  const px = (value: number) =>
    left + ((value - xMin) / (xMax - xMin)) * (figureWidth - left - right);
  const py = (value: number) =>
    figureHeight - bottom - ((value - yMin) / (yMax - yMin)) * (figureHeight - top - bottom);

  const pathOf = (y: ArrayLike<number>, dots: boolean) => {
    const steps: string[] = [];
    let draws = false;
    for (let i = 0; i < x.length; i++) {
      const is = Number.isFinite(x[i]!) && Number.isFinite(y[i]!);
      if (is)
        steps.push(
          `${dots || !draws ? 'M' : 'L'}${coordinate(px(x[i]!))} ${coordinate(py(y[i]!))}${dots ? 'h0' : ''}`,
        );
      draws = is;
    }
    return steps.join('');
  };
  const drawn = series.map(({ y, colour, kind }) => {
    const ink = inkOf(colour);
    if (kind === 'edge') return '';
    if (kind === 'points')
      return `<path d="${pathOf(y, true)}" fill="none" stroke="${ink}" stroke-width="4" stroke-linecap="round" stroke-opacity="0.8"/>`;
    if (kind === 'bars') {
      const wide = Math.min(100, px(xMin + barWidth) - left) * 0.92;
      const bars = Array.from(y, (value, i) =>
        value > 0
          ? `<rect x="${coordinate(px(x[i]!) - wide / 2)}" y="${coordinate(py(value))}" width="${coordinate(wide)}" height="${coordinate(py(0) - py(value))}"/>`
          : '',
      );
      return `<g fill="${ink}">${bars.join('')}</g>`;
    }
    return `<path d="${pathOf(y, false)}" fill="none" stroke="${ink}" stroke-width="1.8" stroke-linejoin="round"/>`;
  });
  const filled = bands.map(([upper, lower]) => {
    const [high, low] = [series[upper]!, series[lower]!];
    const edge = (y: ArrayLike<number>) =>
      Array.from(x, (value, i) => [value, y[i]!] as const)
        .filter(([, value]) => Number.isFinite(value))
        .map(([at, value]) => `${coordinate(px(at))},${coordinate(py(value))}`);
    return `<polygon points="${[...edge(high.y), ...edge(low.y).toReversed()].join(' ')}" fill="${inkOf(high.colour)}" fill-opacity="0.2"/>`;
  });
  const named = series.filter(({ kind }) => kind !== 'edge');
  return svg(figureWidth, figureHeight, `${yLabel} by ${xLabel}`, [
    axes(ticksOf(xMin, xMax, 7), ticksOf(yMin, yMax, 6), px, py),
    ...filled,
    ...drawn,
    mark === null
      ? ''
      : `<path d="M${left} ${coordinate(py(mark))}H${figureWidth - right}" stroke="#333" stroke-dasharray="6 5" stroke-width="1.2"/>`,
    axisNames(xLabel, yLabel, figureWidth, figureHeight),
    named.length > 1 ? legend(named) : '',
  ]);
}

const axes = (
  xs: readonly number[],
  ys: readonly number[],
  px: (value: number) => number,
  py: (value: number) => number,
) =>
  [
    `<g stroke="#e3e3e3">${ys.map((y) => `<path d="M${left} ${coordinate(py(y))}H${figureWidth - right}"/>`).join('')}</g>`,
    `<path d="M${left} ${top}V${figureHeight - bottom}H${figureWidth - right}" fill="none" stroke="#333"/>`,
    `<g text-anchor="middle">${xs.map((x) => `<text x="${coordinate(px(x))}" y="${figureHeight - bottom + 18}">${formatTick(x)}</text>`).join('')}</g>`,
    `<g text-anchor="end">${ys.map((y) => `<text x="${left - 8}" y="${coordinate(py(y) + 4)}">${formatTick(y)}</text>`).join('')}</g>`,
  ].join('');

const axisNames = (xLabel: string, yLabel: string, width: number, height: number) =>
  `<g text-anchor="middle" font-size="14"><text x="${(left + width - right) / 2}" y="${height - 12}">${escaped(xLabel)}</text>` +
  `<text transform="translate(16 ${(top + height - bottom) / 2}) rotate(-90)">${escaped(yLabel)}</text></g>`;

function legend(named: readonly PlotSeries[]): string {
  let at = left;
  return named
    .map(({ name, colour }) => {
      const entry = `<rect x="${at}" y="13" width="11" height="11" fill="${inkOf(colour)}"/><text x="${at + 17}" y="23">${escaped(name)}</text>`;
      at += 34 + name.length * 7;
      return entry;
    })
    .join('');
}

export function heatSvg({ x, y, values, xLabel, yLabel, unit }: HeatMap): string {
  const scaleWidth = 92;
  const [wide, high] = [
    (figureWidth - left - right - scaleWidth) / x.length,
    (figureHeight - top - bottom) / y.length,
  ];
  const [min, max] = rangeOf(values, []);
  const cells = values.flatMap((row, r) =>
    row.map((value, c) =>
      Number.isFinite(value)
        ? // Slightly oversized, so that no seams show between cells.
          `<rect x="${coordinate(left + c * wide)}" y="${coordinate(top + (y.length - 1 - r) * high)}" width="${coordinate(wide + 0.2)}" height="${coordinate(high + 0.2)}" fill="rgb(${heatColourOf((value - min) / (max - min || 1)).join()})"/>`
        : '',
    ),
  );
  const some = (axis: readonly (number | string)[], max: number) => {
    const step = Math.max(1, Math.ceil(axis.length / max));
    return axis.flatMap((value, i) =>
      i % step === 0 ? [[typeof value === 'number' ? formatTick(value) : value, i] as const] : [],
    );
  };
  const scaleAt = figureWidth - scaleWidth + 4;
  const scaleHigh = figureHeight - top - bottom;
  const steps = Array.from(
    { length: 50 },
    (_, i) =>
      `<rect x="${scaleAt}" y="${coordinate(top + (i * scaleHigh) / 50)}" width="14" height="${coordinate(scaleHigh / 50 + 0.2)}" fill="rgb(${heatColourOf(1 - i / 49).join()})"/>`,
  );
  return svg(figureWidth, figureHeight, `${yLabel} by ${xLabel}`, [
    `<g shape-rendering="crispEdges">${cells.join('')}${steps.join('')}</g>`,
    `<g text-anchor="middle">${some(x, 8)
      .map(
        ([label, i]) =>
          `<text x="${coordinate(left + (i + 0.5) * wide)}" y="${figureHeight - bottom + 18}">${escaped(label)}</text>`,
      )
      .join('')}</g>`,
    `<g text-anchor="end">${some(y, 12)
      .map(
        ([label, i]) =>
          `<text x="${left - 8}" y="${coordinate(top + (y.length - 0.5 - i) * high + 4)}">${escaped(label)}</text>`,
      )
      .join('')}</g>`,
    ticksOf(min, max, 5)
      .map(
        (tick) =>
          `<text x="${scaleAt + 20}" y="${coordinate(top + (1 - (tick - min) / (max - min || 1)) * scaleHigh + 4)}">${formatTick(tick)}</text>`,
      )
      .join(''),
    `<text x="${scaleAt}" y="${top - 12}">${escaped(unit)}</text>`,
    axisNames(xLabel, yLabel, figureWidth - scaleWidth, figureHeight),
  ]);
}

const svg = (width: number, height: number, title: string, parts: readonly string[]) =>
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#111">` +
  `<title>${escaped(title)}</title><rect width="${width}" height="${height}" fill="#fff"/>${parts.join('')}</svg>\n`;
