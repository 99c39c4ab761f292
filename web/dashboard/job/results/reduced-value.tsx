// Renders the value of a reduce step as figures, charts and tables.
import { useContext, useMemo, useState } from 'react';
import { count, formatMultiline, plural } from '../../../data/text/format.ts';
import { IsPartialContext } from '../../charts/figure-saving.ts';
import {
  BitmapFigure,
  DrawingFigure,
  HeatMapFigure,
  LineFigure,
  TableFigure,
} from '../../charts/figures.tsx';
import { reducedSummaryOf } from '../../charts/result-shapes.ts';
import { BarChart, EmptyState } from '../../components/widgets.tsx';
import { numberFormatFor } from '../../formatting/numbers.ts';

export function ReducedValue({ value }: { value: unknown }) {
  const summary = useMemo(() => reducedSummaryOf(value), [value]);
  if (summary === null)
    return value === undefined ? (
      <EmptyState title="The reduce step returned no value." />
    ) : (
      <ValueText value={value} />
    );
  const format = numberFormatFor(summary.figures.map(([, figure]) => figure));
  return (
    <>
      {summary.figures.length === 0 ? null : (
        <dl className="figures">
          {summary.figures.map(([label, figure], i) => (
            <div key={i}>
              <dt>{label}</dt>
              <dd title={String(figure)}>{format(figure)}</dd>
            </div>
          ))}
        </dl>
      )}
      {summary.drawings.map((drawing, i) => (
        <DrawingFigure key={i} {...drawing} />
      ))}
      {summary.lines.map((chart, i) => (
        <LineFigure key={i} {...chart} />
      ))}
      <div className="pictures">
        {summary.images.map((image, i) => (
          <BitmapFigure key={i} {...image} />
        ))}
        {summary.heatmaps.map((map, i) => (
          <HeatMapFigure key={i} {...map} />
        ))}
      </div>
      <div className="charts">
        {summary.charts.map(({ title, bars, all }, i) => (
          <BarChart
            key={i}
            title={title}
            bars={bars}
            note={
              all > bars.length ? `the largest ${bars.length} of ${count(all)}` : plural(all, 'bar')
            }
          />
        ))}
      </div>
      {summary.tables.map((table, i) => (
        <TableFigure key={i} {...table} />
      ))}
      {summary.others.length === 0 ? null : (
        <dl className="reduced-fields">
          {summary.others.map(([label, field], i) => (
            <div key={i}>
              <dt>{label}</dt>
              <dd>
                <ValueText value={field} />
              </dd>
            </div>
          ))}
        </dl>
      )}
      <WholeValue value={value} />
    </>
  );
}

const shownCharsMax = 200_000;

function ValueText({ value }: { value: unknown }) {
  const isPartial = useContext(IsPartialContext);
  const text = useMemo(() => formatMultiline(value, shownCharsMax + 1), [value]);
  return (
    <>
      <pre className="reduced" tabIndex={0}>
        {text.slice(0, shownCharsMax)}
      </pre>
      {text.length > shownCharsMax ? (
        <p className="mute sm">
          This is only the beginning.{isPartial ? '' : ' The JSON download has all of it.'}
        </p>
      ) : null}
    </>
  );
}

/** Charts round their numbers, and may show only the largest bars or the first rows. */
function WholeValue({ value }: { value: unknown }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary className="sm mute">The whole value as text</summary>
      {isOpen ? <ValueText value={value} /> : null}
    </details>
  );
}
