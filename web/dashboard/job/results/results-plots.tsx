// Scatter plots and histograms of the numbers in a job's results.
import { useMemo, useState } from 'react';
import { colourOf, lineColours, Plot } from '../../charts/figures.tsx';
import { duration, plural } from '../../../data/text/format.ts';
import { distributionOf } from '../../charts/histogram.ts';
import { histogramChartOf, Statistics } from '../../charts/histogram-figure.tsx';
import type { PlotSeries } from '../../charts/plot-chart.tsx';
import { SaveFigure } from '../../charts/save-figure.tsx';
import { itemKey, tookKey, type NumericColumns } from './numeric-columns.ts';

interface PlotProps {
  readonly columns: NumericColumns;
  /** Changes whenever the columns grow, which they do in place. */
  readonly version: number;
  readonly reading: boolean;
  /** The job's name, used in the names of saved figures. */
  readonly name: string;
}

const height = 320;
/** From this many points on, a plot by item index is drawn as a line. */
const pointsMax = 3_000;

export function ResultsPlot({ columns, version, reading, name }: PlotProps) {
  const keys = [...columns.keys, tookKey];
  const [over, setOver] = useState(itemKey);
  const [chosen, choose] = useState<readonly string[]>([]);
  const available = chosen.filter((key) => keys.includes(key));
  const ys =
    available.length > 0
      ? available
      : [[...columns.computedKeys, ...keys].find((key) => key !== over) ?? tookKey];
  const stamp = ys.join('\n');
  const drawn = useMemo(() => {
    const [x, values] = columns.points(over, ys);
    const kind = over === itemKey && x.length >= pointsMax ? 'line' : 'points';
    const series = values.map((y, i): PlotSeries => ({
      name: columns.nameOf(ys[i]!),
      y,
      colour: colourOf(i),
      kind,
    }));
    return { x, series, isEmpty: !values.some((y) => y.some((value) => Number.isFinite(value))) };
    // oxlint-disable-next-line react/exhaustive-deps -- `version` and `stamp` signal changes of the columns and `ys`
  }, [columns, version, over, stamp]);
  const [xLabel, yLabel] = [columns.nameOf(over), ys.length === 1 ? columns.nameOf(ys[0]!) : ''];
  const toggle = (key: string) =>
    choose(
      ys.includes(key)
        ? ys.filter((each) => each !== key)
        : [...ys, key].slice(-lineColours.length),
    );
  return (
    <div className="stack">
      <div className="between plot-choice">
        <fieldset className="plot-keys">
          <legend>Draw</legend>
          {keys.map((key) => (
            <label key={key} className="sm">
              <input
                type="checkbox"
                checked={ys.includes(key)}
                disabled={ys.length === 1 && ys[0] === key}
                onChange={() => toggle(key)}
              />
              <i className={ys.includes(key) ? `line${colourOf(ys.indexOf(key))}` : undefined} />
              {columns.nameOf(key)}
            </label>
          ))}
        </fieldset>
        <label className="pick sm">
          over{' '}
          <select value={over} onChange={(event) => setOver(event.target.value)}>
            {[itemKey, ...keys].map((key) => (
              <option key={key} value={key}>
                {columns.nameOf(key)}
              </option>
            ))}
          </select>
        </label>
        <SaveFigure
          name={`${name} plot`}
          draw={({ chartSvg }) => chartSvg({ ...drawn, xLabel, yLabel })}
        />
      </div>
      {drawn.isEmpty ? (
        <EmptyPlot reading={reading} />
      ) : (
        <Plot
          label={`${ys.map((key) => columns.nameOf(key)).join(', ')} by ${xLabel}: ${plural(drawn.x.length, 'point')}`}
          x={drawn.x}
          series={drawn.series}
          xLabel={xLabel}
          yLabel={yLabel}
          height={height}
        />
      )}
    </div>
  );
}

export function ResultsHistogram({ columns, version, reading, name }: PlotProps) {
  const [chosen, choose] = useState<string | null>(null);
  const keys = [...columns.keys, tookKey];
  const key =
    chosen !== null && keys.includes(chosen) ? chosen : (columns.computedKeys[0] ?? keys[0]!);
  const drawn = useMemo(() => {
    const distribution = distributionOf(columns.column(key));
    return (
      distribution && { distribution, chart: histogramChartOf(distribution, columns.nameOf(key)) }
    );
    // oxlint-disable-next-line react/exhaustive-deps -- the columns grow in place: `version` signals a change
  }, [columns, version, key]);
  return (
    <div className="stack">
      <div className="between plot-choice">
        <label className="pick sm">
          Number to draw{' '}
          <select value={key} onChange={(event) => choose(event.target.value)}>
            {keys.map((each) => (
              <option key={each} value={each}>
                {columns.nameOf(each)}
              </option>
            ))}
          </select>
        </label>
        {drawn === null ? null : (
          <>
            <Statistics of={drawn.distribution} format={key === tookKey ? duration : undefined} />
            <SaveFigure name={`${name} histogram`} draw={({ chartSvg }) => chartSvg(drawn.chart)} />
          </>
        )}
      </div>
      {drawn === null ? (
        <EmptyPlot reading={reading} />
      ) : (
        <Plot
          label={`Histogram of ${columns.nameOf(key)}, in ${plural(drawn.chart.x.length, 'bin')}`}
          {...drawn.chart}
          height={height}
        />
      )}
    </div>
  );
}

const EmptyPlot = ({ reading }: { reading: boolean }) => (
  <p className="mute sm plot-empty">
    {reading ? 'Loading the results …' : 'No numeric results yet.'}
  </p>
);
