// Detects drawable shapes in results: bar charts, line charts, heat maps, tables, images and tiles.
import { numberFormatFor } from '../formatting/numbers.ts';

export type Pair = readonly [label: string, value: number];

export interface BarChartData {
  /** '' if the entire value is the chart. */
  readonly title: string;
  /** Largest first, at most `barsMax`. */
  readonly bars: readonly Pair[];
  readonly all: number;
}
/** A grid of numbers: `values[row][column]`, with rows along `y`. */
export interface HeatMap {
  readonly title: string;
  readonly x: readonly (number | string)[];
  readonly y: readonly (number | string)[];
  readonly values: readonly (readonly number[])[];
  readonly xLabel: string;
  readonly yLabel: string;
  readonly unit: string;
}
/** Lines over one axis, each with an optional band. */
export interface LineChart {
  readonly title: string;
  readonly x: readonly number[];
  readonly xLabel: string;
  readonly yLabel: string;
  readonly series: readonly {
    readonly name: string;
    readonly y: readonly number[];
    readonly band: { readonly low: readonly number[]; readonly high: readonly number[] } | null;
  }[];
  /** A known reference value, drawn as a horizontal line. */
  readonly mark: number | null;
}
export interface Bitmap {
  readonly title: string;
  readonly width: number;
  readonly height: number;
  readonly rgba: Uint8Array | Uint8ClampedArray;
}
/** An SVG image, as source text. */
export interface Drawing {
  readonly title: string;
  readonly svg: string;
}
export type TableValue = string | number | boolean | null;
export interface TableData {
  readonly title: string;
  readonly columns: readonly string[];
  /** At most `rowsMax`; null where a row has no such column. */
  readonly rows: readonly (readonly TableValue[])[];
  readonly all: number;
}
export interface ReducedSummary {
  readonly drawings: readonly Drawing[];
  readonly tables: readonly TableData[];
  readonly charts: readonly BarChartData[];
  readonly heatmaps: readonly HeatMap[];
  readonly lines: readonly LineChart[];
  readonly images: readonly Bitmap[];
  /** Numbers shown beside the charts. Keys become labels: 'totalWords' -> 'total words'. */
  readonly figures: readonly Pair[];
  /** Every other field, including those that a drawn part has beyond its shape. */
  readonly others: readonly (readonly [label: string, value: unknown])[];
}
export interface TileShape {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly rgba: Uint8Array | Uint8ClampedArray;
}

const barsMax = 20;
/** An object of so few numbers is usually a record such as `{ n, steps }`, with no common scale. */
const recordFieldsMax = 4;
/** Browsers refuse larger canvases, or run out of memory. */
const pictureSideMax = 16_384;

const isPair = (value: unknown): value is Pair =>
  Array.isArray(value) &&
  value.length === 2 &&
  typeof value[0] === 'string' &&
  typeof value[1] === 'number' &&
  Number.isFinite(value[1]);

function pairsOf(value: unknown): readonly Pair[] | null {
  if (value instanceof Map) return pairsOf([...value]);
  if (Array.isArray(value)) return value.length > 0 && value.every(isPair) ? value : null;
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return null;
  const entries = Object.entries(value);
  return entries.length > 0 && entries.every(isPair) ? (entries as unknown as Pair[]) : null;
}

const chartOf = (title: string, pairs: readonly Pair[]): BarChartData => ({
  title,
  bars: pairs.toSorted((a, b) => b[1] - a[1]).slice(0, barsMax),
  all: pairs.length,
});

const spaced = (key: string) =>
  key
    .replace(/[_-]+/g, ' ')
    .replace(/([a-z0-9])([A-Z])/g, '$1 $2')
    .toLowerCase();

/**
 * The drawable parts of a reduced value, or null if there are none. SVG text becomes a drawing, a
 * list of objects a table, and pairs or an object of numbers a bar chart. `{ x, y, values }` is a
 * heat map, `{ x, series: [{ name, y, low, high }] }` a line chart with bands, and
 * `{ width, height, rgba }` an image. An object may contain any of these, and any other fields.
 */
export function reducedSummaryOf(reduced: unknown): ReducedSummary | null {
  const summary: GrowingSummary = {
    drawings: [],
    tables: [],
    charts: [],
    heatmaps: [],
    lines: [],
    images: [],
    figures: [],
    others: [],
  };
  const numbers = pairsOf(reduced instanceof Map ? null : fieldsOf(reduced));
  if (numbers !== null && numbers.length <= recordFieldsMax)
    return { ...summary, figures: numbers };
  if (draw(summary, '', reduced)) return summary;
  let drawn = 0;
  for (const [key, value] of Object.entries(fieldsOf(reduced) ?? {})) {
    if (drawn < drawnMax && draw(summary, spaced(key), value)) drawn++;
    else list(summary, spaced(key), value);
  }
  return drawn > 0 ? summary : null;
}

type GrowingSummary = { [Kind in keyof ReducedSummary]: ReducedSummary[Kind][number][] };

/** Further parts are shown as text, which is cheaper. */
const drawnMax = 24;

function list({ figures, others }: GrowingSummary, label: string, value: unknown): void {
  if (typeof value === 'number') figures.push([label, value]);
  else others.push([label, value]);
}

/** Returns whether the value has a shape that can be drawn. */
function draw(summary: GrowingSummary, title: string, value: unknown): boolean {
  const add = <Shape>(shapes: Shape[], shape: Shape | null) =>
    shape !== null && shapes.push(shape) > 0;
  const addRecord = <Shape extends { title: string }>(shapes: Shape[], shape: Shape | null) => {
    if (shape === null) return false;
    for (const [key, field] of Object.entries(value as object))
      if (!(key in shape)) list(summary, `${title} ${spaced(key)}`.trim(), field);
    return add(shapes, shape);
  };
  const pairs = pairsOf(value);
  return (
    add(summary.charts, pairs && chartOf(title, pairs)) ||
    add(summary.drawings, drawingOf(value, title)) ||
    add(summary.tables, tableOf(value, title)) ||
    addRecord(summary.heatmaps, heatMapOf(value)) ||
    addRecord(summary.lines, lineChartOf(value)) ||
    addRecord(summary.images, bitmapOf(value))
  );
}

export const rowsMax = 100;
const tableColumnsMax = 100;

function drawingOf(value: unknown, title = ''): Drawing | null {
  // Plotting programs put an XML declaration, a DOCTYPE and comments first.
  return typeof value === 'string' &&
    /^\s*(<\?xml|<!DOCTYPE svg|<!--|<svg[\s>])/.test(value) &&
    /<svg[\s>]/.test(value.slice(0, 4_000))
    ? { title, svg: value }
    : null;
}

function tableOf(value: unknown, title = ''): TableData | null {
  if (!Array.isArray(value) || value.length === 0) return null;
  const isCell = (each: unknown): each is TableValue =>
    each === null || ['string', 'number', 'boolean'].includes(typeof each);
  const isRow = (row: unknown): row is Record<string, TableValue> =>
    fieldsOf(row) !== null && Object.values(row as object).every(isCell);
  const rows = value.slice(0, rowsMax);
  if (!rows.every(isRow)) return null;
  const columns = [...new Set(rows.flatMap(Object.keys))];
  return columns.length === 0 || columns.length > tableColumnsMax
    ? null
    : {
        title,
        columns,
        rows: rows.map((row) => columns.map((column) => row[column] ?? null)),
        all: value.length,
      };
}

/** Limits for heat maps and lines, both more than a screen can show. */
const cellsMax = 250_000;
const pointsMax = 200_000;
const seriesMax = 50;

type Fields<T> = Partial<Record<keyof T, unknown>>;
const fieldsOf = <T>(value: unknown): Fields<T> | null =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value)
    ? (value as Fields<T>)
    : null;
const textOf = (value: unknown) => (typeof value === 'string' ? value.slice(0, 120) : '');
const numbersOf = (value: unknown): number[] | null => {
  if (!Array.isArray(value) && !(ArrayBuffer.isView(value) && 'length' in value)) return null;
  const list = Array.from(value as ArrayLike<unknown>);
  return list.every((each): each is number => typeof each === 'number') ? list : null;
};

export function heatMapOf(value: unknown): HeatMap | null {
  const fields = fieldsOf<HeatMap>(value);
  if (fields === null || !Array.isArray(fields.values)) return null;
  const isAxis = (axis: unknown): axis is (number | string)[] =>
    Array.isArray(axis) &&
    axis.length > 0 &&
    axis.every((each) => typeof each === 'number' || typeof each === 'string');
  const { x, y } = fields;
  if (!isAxis(x) || !isAxis(y) || x.length * y.length > cellsMax) return null;
  const rows = (fields.values as unknown[]).map(numbersOf);
  const whole =
    rows.length === y.length &&
    rows.every((row): row is number[] => row !== null && row.length === x.length);
  return whole
    ? {
        title: textOf(fields.title),
        x,
        y,
        values: rows,
        xLabel: textOf(fields.xLabel),
        yLabel: textOf(fields.yLabel),
        unit: textOf(fields.unit),
      }
    : null;
}

export function axisLabelsOf(axis: HeatMap['x']): string[] {
  const format = numberFormatFor(axis.filter((value) => typeof value === 'number'));
  return axis.map((value) => (typeof value === 'number' ? format(value) : value));
}

export function lineChartOf(value: unknown): LineChart | null {
  const fields = fieldsOf<LineChart>(value);
  const x = fields === null ? null : numbersOf(fields.x);
  if (
    fields === null ||
    x === null ||
    x.length === 0 ||
    x.length > pointsMax ||
    !Array.isArray(fields.series)
  )
    return null;
  const series = (fields.series as unknown[]).slice(0, seriesMax).flatMap((each) => {
    const line = fieldsOf<{ name: string; y: number[]; low: number[]; high: number[] }>(each);
    const [y, low, high] = [numbersOf(line?.y), numbersOf(line?.low), numbersOf(line?.high)];
    if (y === null || y.length !== x.length) return [];
    const band = low?.length === x.length && high?.length === x.length ? { low, high } : null;
    return [{ name: textOf(line?.name), y, band }];
  });
  // A chart that lacked a line would pass for all of them.
  if (series.length === 0 || series.length < fields.series.length) return null;
  const mark = typeof fields.mark === 'number' && Number.isFinite(fields.mark) ? fields.mark : null;
  return {
    title: textOf(fields.title),
    x,
    xLabel: textOf(fields.xLabel),
    yLabel: textOf(fields.yLabel),
    series,
    mark,
  };
}

export function bitmapOf(value: unknown): Bitmap | null {
  const fields = fieldsOf<Bitmap>(value);
  const size = pictureSize(value);
  if (fields === null || size === null) return null;
  const { rgba } = fields;
  if (
    !(rgba instanceof Uint8Array || rgba instanceof Uint8ClampedArray) ||
    rgba.length !== size.width * size.height * 4
  )
    return null;
  return { title: textOf(fields.title), ...size, rgba };
}

/** The size of the complete picture, if the job's arguments specify one. */
export function pictureSize(args: unknown): { width: number; height: number } | null {
  if (typeof args !== 'object' || args === null || !('width' in args) || !('height' in args))
    return null;
  const { width, height } = args;
  const fits = (side: unknown): side is number =>
    Number.isSafeInteger(side) && (side as number) > 0 && (side as number) <= pictureSideMax;
  return fits(width) && fits(height) && width * height <= 2 ** 27 ? { width, height } : null;
}

/** Validates an untrusted value as a tile whose bytes match its size. */
export function tileOf(value: unknown): TileShape | null {
  if (typeof value !== 'object' || value === null || !('rgba' in value)) return null;
  const { x, y, width, height, rgba } = value as Partial<Record<keyof TileShape, unknown>>;
  const whole = [x, y, width, height];
  if (
    !whole.every(
      (n): n is number =>
        Number.isSafeInteger(n) && (n as number) >= 0 && (n as number) <= pictureSideMax,
    )
  )
    return null;
  if (!(rgba instanceof Uint8Array || rgba instanceof Uint8ClampedArray)) return null;
  const [tileX, tileY, tileWidth, tileHeight] = whole as [number, number, number, number];
  if (tileWidth === 0 || tileHeight === 0 || rgba.length !== tileWidth * tileHeight * 4)
    return null;
  return { x: tileX, y: tileY, width: tileWidth, height: tileHeight, rgba };
}
