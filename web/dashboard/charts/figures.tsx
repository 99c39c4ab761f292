// Renders a job's results as line charts, heat maps, images, SVG drawings and tables.
import { lazy, Suspense, useContext, useEffect, useId, useMemo, useRef } from 'react';
import { Skeleton } from '../components/widgets.tsx';
import { fileNameOf } from '../downloads/serialize-results.ts';
import { count } from '../../data/text/format.ts';
import { formatExact, numberFormatFor } from '../formatting/numbers.ts';
import { heatColourOf } from './heat-colours.ts';
import type { PlotChartProps, PlotSeries } from './plot-chart.tsx';
import { IsPartialContext } from './figure-saving.ts';
import { SaveFigure } from './save-figure.tsx';
import { scaleOf } from './scale.ts';
import { axisLabelsOf } from './result-shapes.ts';
import type { Bitmap, Drawing, HeatMap, LineChart, TableData } from './result-shapes.ts';

const Chart = lazy(() =>
  import('./plot-chart.tsx').then(
    (module) => ({ default: module.PlotChart }),
    () => ({ default: NoChart }),
  ),
);

const NoChart = ({ label }: PlotChartProps) => (
  <p className="mute sm">
    This chart could not be loaded: {label}. Reload the page when the server is reachable.
  </p>
);

/** Series colours. Legends also name each series, so colour is not the only cue. */
export const lineColours = [
  '--tide',
  '--dusk',
  '--violet',
  '--coral',
  '--sea',
  '--moss',
  '--mute',
] as const;
export const colourOf = (index: number) => lineColours[Math.min(index, lineColours.length - 1)]!;

export const Plot = (props: PlotChartProps) => (
  <Suspense
    fallback={
      <Skeleton lines={Math.max(3, Math.floor(props.height / 30))} label="Loading the chart" />
    }
  >
    <Chart {...props} />
  </Suspense>
);

export function LineFigure({ title, x, xLabel, yLabel, series, mark }: LineChart) {
  const drawn: PlotSeries[] = [];
  const bands: [number, number][] = [];
  series.forEach(({ name, y, band }, i) => {
    const colour = colourOf(i);
    drawn.push({ name, y, colour, kind: 'line' });
    if (band === null) return;
    drawn.push(
      { name: `${name}, high`, y: band.high, colour, kind: 'edge' },
      { name: `${name}, low`, y: band.low, colour, kind: 'edge' },
    );
    bands.push([drawn.length - 2, drawn.length - 1]);
  });
  return (
    <figure className="drawn">
      <figcaption>
        <h3>{title || yLabel}</h3>
        <SaveFigure
          name={title || yLabel || 'lines'}
          draw={({ chartSvg }) => chartSvg({ x, series: drawn, bands, xLabel, yLabel, mark })}
        />
      </figcaption>
      <Plot
        label={`${title || yLabel || 'Lines'}: ${series.map(({ name, y }) => `${name}, at the end ${formatExact(y.at(-1) ?? Number.NaN)}`).join('; ')}`}
        x={x}
        series={drawn}
        bands={bands}
        xLabel={xLabel}
        yLabel={yLabel}
        height={300}
        mark={mark}
      />
      <p className="legend sm mute">
        {series.map(({ name }, i) => (
          <span key={name}>
            <i className={`line${colourOf(i)}`} />
            {name}
          </span>
        ))}
        {mark === null ? null : (
          <span>
            <i className="line-mark" />
            {numberFormatFor([mark])(mark)}, reference value
          </span>
        )}
      </p>
    </figure>
  );
}

export function HeatMapFigure({ title, x, y, values, xLabel, yLabel, unit }: HeatMap) {
  const id = useId();
  const canvas = useRef<HTMLCanvasElement>(null);
  const scale = useMemo(() => scaleOf(values), [values]);
  const { min, max } = scale;
  const formatValue = numberFormatFor([min, max]);
  useEffect(() => {
    const context = canvas.current?.getContext('2d');
    if (context === null || context === undefined) return;
    const pixels = new ImageData(x.length, y.length);
    values.forEach((row, r) =>
      row.forEach((value, c) => {
        // Image rows run top to bottom, but the y axis runs bottom to top.
        const at = ((y.length - 1 - r) * x.length + c) * 4;
        if (Number.isFinite(value))
          pixels.data.set([...heatColourOf(scale.position(value)), 255], at);
      }),
    );
    context.putImageData(pixels, 0, 0);
  }, [x, y, values, scale]);
  // Both ends of the axis, and the middle value if there is one.
  const ends = (axis: HeatMap['x']) =>
    axisLabelsOf([...new Set([0, (axis.length - 1) >> 1, axis.length - 1])].map((i) => axis[i]!));
  return (
    <figure className="drawn heat" aria-labelledby={id}>
      <figcaption id={id}>
        <h3>{title || 'Heat map'}</h3>
        <span className="sm mute">
          {formatValue(min)} <i className="heat-scale" /> {formatValue(max)} {unit}
        </span>
        <SaveFigure
          name={title || 'heat map'}
          draw={({ heatSvg }) => heatSvg({ title, x, y, values, xLabel, yLabel, unit })}
        />
      </figcaption>
      <div className="heat-body">
        <span className="heat-y-label sm mute">{yLabel}</span>
        <span className="heat-y sm mute" aria-hidden="true">
          {ends(y)
            .toReversed()
            .map((value, i) => (
              <span key={i}>{value}</span>
            ))}
        </span>
        <canvas
          ref={canvas}
          className="heat-map"
          width={x.length}
          height={y.length}
          role="img"
          aria-label={`${yLabel} by ${xLabel}: from ${formatValue(min)} to ${formatValue(max)} ${unit}`}
        />
        <span className="heat-x sm mute" aria-hidden="true">
          {ends(x).map((value, i) => (
            <span key={i}>{value}</span>
          ))}
        </span>
        <span className="heat-x-label sm mute">{xLabel}</span>
      </div>
    </figure>
  );
}

export function BitmapFigure({ title, width, height, rgba }: Bitmap) {
  const canvas = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    canvas.current
      ?.getContext('2d')
      ?.putImageData(new ImageData(new Uint8ClampedArray(rgba), width, height), 0, 0);
  }, [width, height, rgba]);
  return (
    <figure className="drawn">
      <canvas
        ref={canvas}
        className="picture"
        width={width}
        height={height}
        role="img"
        aria-label={title || `An image of ${width} by ${height} pixels`}
      />
      {title === '' ? null : <figcaption className="sm mute">{title}</figcaption>}
    </figure>
  );
}

/**
 * In an `img` element the SVG can neither run scripts nor load resources. The background is white,
 * as its author will have assumed.
 */
export function DrawingFigure({ title, svg }: Drawing) {
  const isPartial = useContext(IsPartialContext);
  const named = /<title[^>]*>([^<]{1,300})/.exec(svg)?.[1];
  const address = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(svg)}`;
  return (
    <figure className="drawn">
      <figcaption>
        <h3>{title}</h3>
        {isPartial ? null : (
          <a className="sm" href={address} download={fileNameOf(title || 'drawing', 'svg')}>
            Save as SVG
          </a>
        )}
      </figcaption>
      <img className="drawing" src={address} alt={named ?? (title || 'A drawing')} />
    </figure>
  );
}

export function TableFigure({ title, columns, rows, all }: TableData) {
  const areNumbers = columns.map((_, i) =>
    rows.every((row) => row[i] === null || typeof row[i] === 'number'),
  );
  const formats = columns.map((_, i) =>
    numberFormatFor(rows.map((row) => row[i]).filter((cell) => typeof cell === 'number')),
  );
  return (
    <figure className="drawn">
      {title === '' ? null : (
        <figcaption>
          <h3>{title}</h3>
        </figcaption>
      )}
      <div className="scroll">
        <table className="compact">
          <thead>
            <tr>
              {columns.map((column, i) => (
                <th key={column} scope="col" className={areNumbers[i] ? 'num' : undefined}>
                  {column}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, r) => (
              <tr key={r}>
                {row.map((cell, i) => (
                  <td key={i} className={areNumbers[i] ? 'num' : undefined}>
                    {typeof cell === 'number' ? (
                      <span title={String(cell)}>{formats[i]!(cell)}</span>
                    ) : (
                      String(cell ?? '')
                    )}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {all > rows.length ? (
        <p className="mute sm">
          The first {rows.length} of {count(all)} rows.
        </p>
      ) : null}
    </figure>
  );
}
