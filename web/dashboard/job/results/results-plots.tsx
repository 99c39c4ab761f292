// Scatter plots and histograms of the numbers in a job's results.
import { useState } from 'react';
import { colourOf, lineColours, Plot } from '../../charts/figures.tsx';
import { duration, plural } from '../../../data/text/format.ts';
import { distributionOf } from '../../charts/histogram.ts';
import { histogramChartOf, Statistics } from '../../charts/histogram-figure.tsx';
import type { PlotSeries } from '../../charts/plot-chart.tsx';
import { SaveFigure } from '../../charts/save-figure.tsx';
import type { Steps } from '../../shell/time-slices.ts';
import type { ShortRow } from './result-row.ts';
import { sortRows } from './sort-rows.ts';
import { indexColumn, numberIn, tookColumn, type Column } from './table-columns.ts';
import { useDerived } from './use-result-store.ts';

interface PlotProps {
  readonly columns: readonly Column[];
  readonly rows: readonly ShortRow[];
  readonly reading: boolean;
  /** The job's name, used in the names of saved figures. */
  readonly name: string;
}

const height = 320;
/** From this many points on, a plot by item index is drawn as a line. */
const pointsMax = 3_000;

function* numbersOf(rows: readonly ShortRow[], column: Column): Steps<Float64Array> {
  const numbers = new Float64Array(rows.length);
  for (let i = 0; i < rows.length; i++) {
    numbers[i] = numberIn(column.cellOf(rows[i]!));
    if (i % 1_024 === 0) yield;
  }
  return numbers;
}

function* chartOf(rows: readonly ShortRow[], over: Column, ys: readonly Column[]) {
  const xOf = (row: ShortRow) => numberIn(over.cellOf(row));
  const sorted = yield* sortRows(rows, xOf, false);
  const xs = yield* numbersOf(sorted, over);
  // The rows without an x are at the end.
  const x = xs.subarray(0, xs.findLastIndex((value) => !Number.isNaN(value)) + 1);
  const kind = over === indexColumn && x.length >= pointsMax ? 'line' : 'points';
  const series: PlotSeries[] = [];
  let isEmpty = true;
  for (const [i, column] of ys.entries()) {
    const y = (yield* numbersOf(sorted, column)).subarray(0, x.length);
    isEmpty &&= !y.some((value) => Number.isFinite(value));
    series.push({ name: column.label, y, colour: colourOf(i), kind });
  }
  return isEmpty
    ? null
    : { x, series, xLabel: over.label, yLabel: ys.length === 1 ? ys[0]!.label : '' };
}

/** A computed column says more than an input. */
const defaultColumn = (columns: readonly Column[]): Column =>
  columns.find(({ source }) => source === 'value') ?? columns[0] ?? tookColumn;

export function ResultsPlot({ columns, rows, reading, name }: PlotProps) {
  const choices = [...columns, tookColumn];
  const [overId, setOver] = useState(indexColumn.id);
  const [chosen, choose] = useState<readonly string[]>([]);
  const over = choices.find(({ id }) => id === overId) ?? indexColumn;
  const available = chosen.flatMap((id) => choices.find((column) => column.id === id) ?? []);
  const ys =
    available.length > 0 ? available : [defaultColumn(choices.filter((each) => each !== over))];
  const ids = ys.map(({ id }) => id);
  const { value: chart, isCurrent } = useDerived(
    () => chartOf(rows, over, ys),
    JSON.stringify([over.id, ids]),
    rows,
  );
  const toggle = (id: string) =>
    choose(
      ids.includes(id)
        ? ids.filter((each) => each !== id)
        : [...ids, id].slice(-lineColours.length),
    );
  return (
    <div className="stack">
      <div className="between plot-choice">
        <fieldset className="plot-keys">
          <legend>Draw</legend>
          {choices.map(({ id, label }) => (
            <label key={id} className="sm">
              <input
                type="checkbox"
                checked={ids.includes(id)}
                disabled={ids.length === 1 && ids[0] === id}
                onChange={() => toggle(id)}
              />
              <i className={ids.includes(id) ? `line${colourOf(ids.indexOf(id))}` : undefined} />
              {label}
            </label>
          ))}
        </fieldset>
        <label className="pick sm">
          over <ColumnSelect columns={[indexColumn, ...choices]} chosen={over} onChoose={setOver} />
        </label>
        {chart ? (
          <SaveFigure name={`${name} plot`} draw={({ chartSvg }) => chartSvg(chart)} />
        ) : null}
      </div>
      {chart ? (
        <Plot
          label={`${chart.series.map((each) => each.name).join(', ')} by ${chart.xLabel}: ${plural(chart.x.length, 'point')}`}
          {...chart}
          height={height}
        />
      ) : (
        <EmptyPlot reading={reading || !isCurrent} />
      )}
    </div>
  );
}

function* histogramOf(rows: readonly ShortRow[], column: Column) {
  const distribution = distributionOf(yield* numbersOf(rows, column));
  return (
    distribution && { column, distribution, chart: histogramChartOf(distribution, column.label) }
  );
}

export function ResultsHistogram({ columns, rows, reading, name }: PlotProps) {
  const [chosen, choose] = useState<string | null>(null);
  const choices = [...columns, tookColumn];
  const column = choices.find(({ id }) => id === chosen) ?? defaultColumn(choices);
  const { value: drawn = null, isCurrent } = useDerived(
    () => histogramOf(rows, column),
    column.id,
    rows,
  );
  return (
    <div className="stack">
      <div className="between plot-choice">
        <label className="pick sm">
          Number to draw <ColumnSelect columns={choices} chosen={column} onChoose={choose} />
        </label>
        {drawn === null ? null : (
          <>
            <Statistics
              of={drawn.distribution}
              format={drawn.column === tookColumn ? duration : undefined}
            />
            <SaveFigure name={`${name} histogram`} draw={({ chartSvg }) => chartSvg(drawn.chart)} />
          </>
        )}
      </div>
      {drawn === null ? (
        <EmptyPlot reading={reading || !isCurrent} />
      ) : (
        <Plot
          label={`Histogram of ${drawn.column.label}, in ${plural(drawn.chart.x.length, 'bin')}`}
          {...drawn.chart}
          height={height}
        />
      )}
    </div>
  );
}

const ColumnSelect = ({
  columns,
  chosen,
  onChoose,
}: {
  columns: readonly Column[];
  chosen: Column;
  onChoose: (id: string) => void;
}) => (
  <select value={chosen.id} onChange={(event) => onChoose(event.target.value)}>
    {columns.map(({ id, label }) => (
      <option key={id} value={id}>
        {label}
      </option>
    ))}
  </select>
);

const EmptyPlot = ({ reading }: { reading: boolean }) => (
  <p className="mute sm plot-empty">
    {reading ? 'Loading the results …' : 'These rows have no numbers to draw.'}
  </p>
);
