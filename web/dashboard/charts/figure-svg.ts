// Renders charts and heat maps as SVG for publication: white background, black text, labelled axes.
// Pure; fonts are the viewer's.
import { labelPixels, layoutOf, ticksAcross, ticksOf } from './chart-layout.ts';
import type { ChartData, PlotSeries } from './chart-layout.ts';
import { heatColourOf } from './heat-colours.ts';
import { axisLabelsOf, type HeatMap } from './result-shapes.ts';
import { scaleOf } from './scale.ts';

export const [figureWidth, figureHeight] = [720, 440];
const [top, bottom] = [34, 52];
/** The room beside the vertical axis' labels, for its name. */
const nameWidth = 40;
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

export function chartSvg(chart: ChartData): string {
  const { x, series, bands = [], xLabel, yLabel, mark = null } = chart;
  const { xScale, yScale, xRange, yRange, xPositions } = layoutOf(chart);
  const yTicks = ticksOf(yScale, 6);
  const xTicks = ticksAcross(xScale, figureWidth - 2 * nameWidth - labelPixels(yTicks));
  const right = Math.max(18, labelPixels(xTicks) / 2);
  const left = Math.max(nameWidth + labelPixels(yTicks), right);
  const across = (position: number) =>
    left + ((position - xRange[0]) / (xRange[1] - xRange[0])) * (figureWidth - left - right);
  const up = (position: number) =>
    top + ((yRange[1] - position) / (yRange[1] - yRange[0])) * (figureHeight - top - bottom);
  const px = (index: number) => across(xPositions[index]!);
  const py = (value: number) => up(yScale.position(value));

  const pathOf = (y: ArrayLike<number>, dots: boolean) => {
    const steps: string[] = [];
    let draws = false;
    for (let i = 0; i < x.length; i++) {
      const is = Number.isFinite(x[i]!) && Number.isFinite(y[i]!);
      if (is)
        steps.push(
          `${dots || !draws ? 'M' : 'L'}${coordinate(px(i))} ${coordinate(py(y[i]!))}${dots ? 'h0' : ''}`,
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
      const wide = (x.length > 1 ? px(1) - px(0) : 100) * 0.92;
      const bars = Array.from(y, (value, i) =>
        value > 0
          ? `<rect x="${coordinate(px(i) - wide / 2)}" y="${coordinate(py(value))}" width="${coordinate(wide)}" height="${coordinate(py(0) - py(value))}"/>`
          : '',
      );
      return `<g fill="${ink}">${bars.join('')}</g>`;
    }
    return `<path d="${pathOf(y, false)}" fill="none" stroke="${ink}" stroke-width="1.8" stroke-linejoin="round"/>`;
  });
  const filled = bands.map(([upper, lower]) => {
    const [high, low] = [series[upper]!, series[lower]!];
    const edge = (y: ArrayLike<number>) =>
      Array.from(y, (value, i) => [i, value] as const)
        .filter(([, value]) => Number.isFinite(value))
        .map(([at, value]) => `${coordinate(px(at))},${coordinate(py(value))}`);
    return `<polygon points="${[...edge(high.y), ...edge(low.y).toReversed()].join(' ')}" fill="${inkOf(high.colour)}" fill-opacity="0.2"/>`;
  });
  const named = series.filter(({ kind }) => kind !== 'edge');
  return svg(figureWidth, figureHeight, `${yLabel} by ${xLabel}`, [
    `<g stroke="#e3e3e3">${yTicks.map(({ position }) => `<path d="M${left} ${coordinate(up(position))}H${figureWidth - right}"/>`).join('')}</g>`,
    `<path d="M${left} ${top}V${figureHeight - bottom}H${figureWidth - right}" fill="none" stroke="#333"/>`,
    `<g text-anchor="middle">${xTicks.map(({ position, label }) => textAt(across(position), figureHeight - bottom + 18, label)).join('')}</g>`,
    `<g text-anchor="end">${yTicks.map(({ position, label }) => textAt(left - 8, up(position) + 4, label)).join('')}</g>`,
    ...filled,
    ...drawn,
    mark === null
      ? ''
      : `<path d="M${left} ${coordinate(py(mark))}H${figureWidth - right}" stroke="#333" stroke-dasharray="6 5" stroke-width="1.2"/>`,
    axisNames(xLabel, yLabel, (left + figureWidth - right) / 2),
    named.length > 1 ? legend(named, left) : '',
  ]);
}

const textAt = (x: number, y: number, text: string) =>
  `<text x="${coordinate(x)}" y="${coordinate(y)}">${escaped(text)}</text>`;

const axisNames = (xLabel: string, yLabel: string, centre: number) =>
  `<g text-anchor="middle" font-size="14">${textAt(centre, figureHeight - 12, xLabel)}` +
  `<text transform="translate(16 ${(top + figureHeight - bottom) / 2}) rotate(-90)">${escaped(yLabel)}</text></g>`;

function legend(named: readonly PlotSeries[], left: number): string {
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
  const scale = scaleOf(values);
  const scaleTicks = ticksOf(scale, 5);
  const scaleWidth = Math.max(92, labelPixels(scaleTicks) + 28);
  const labelled = (axis: HeatMap['x']) => axisLabelsOf(axis).map((label, i) => ({ label, i }));
  const some = <T>(labels: readonly T[], max: number) =>
    labels.filter((_, i) => i % Math.ceil(labels.length / max) === 0);
  const yLabels = some(labelled(y), 12);
  const left = nameWidth + Math.min(200, labelPixels(yLabels));
  const width = figureWidth - left - 18 - scaleWidth;
  const xFit = Math.floor(width / (labelPixels(some(labelled(x), 8)) + 12));
  const xLabels = some(labelled(x), Math.max(2, Math.min(8, xFit)));
  const [wide, high] = [width / x.length, (figureHeight - top - bottom) / y.length];
  const cells = values.flatMap((row, r) =>
    row.map((value, c) =>
      Number.isFinite(value)
        ? // Slightly oversized, so that no seams show between cells.
          `<rect x="${coordinate(left + c * wide)}" y="${coordinate(top + (y.length - 1 - r) * high)}" width="${coordinate(wide + 0.2)}" height="${coordinate(high + 0.2)}" fill="rgb(${heatColourOf(scale.position(value)).join()})"/>`
        : '',
    ),
  );
  const scaleAt = figureWidth - scaleWidth + 4;
  const scaleHigh = figureHeight - top - bottom;
  const steps = Array.from(
    { length: 50 },
    (_, i) =>
      `<rect x="${scaleAt}" y="${coordinate(top + (i * scaleHigh) / 50)}" width="14" height="${coordinate(scaleHigh / 50 + 0.2)}" fill="rgb(${heatColourOf(1 - i / 49).join()})"/>`,
  );
  return svg(figureWidth, figureHeight, `${yLabel} by ${xLabel}`, [
    `<g shape-rendering="crispEdges">${cells.join('')}${steps.join('')}</g>`,
    `<g text-anchor="middle">${xLabels.map(({ label, i }) => textAt(left + (i + 0.5) * wide, figureHeight - bottom + 18, label)).join('')}</g>`,
    `<g text-anchor="end">${yLabels.map(({ label, i }) => textAt(left - 8, top + (y.length - 0.5 - i) * high + 4, label)).join('')}</g>`,
    ...scaleTicks.map(({ position, label }) =>
      textAt(scaleAt + 20, top + (1 - position) * scaleHigh + 4, label),
    ),
    textAt(scaleAt, top - 12, unit),
    axisNames(xLabel, yLabel, left + width / 2),
  ]);
}

const svg = (width: number, height: number, title: string, parts: readonly string[]) =>
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#111">` +
  `<title>${escaped(title)}</title><rect width="${width}" height="${height}" fill="#fff"/>${parts.join('')}</svg>\n`;
