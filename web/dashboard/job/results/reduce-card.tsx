// Runs a job's reduce step and renders its value. Also detects jobs whose results are tiles of a
// picture.
import { useEffect, useMemo, useState } from 'react';
import type { Job, Overview } from '../../../client/api/types.ts';
import { SegmentedBar, BarChart, EmptyState, Skeleton } from '../../components/widgets.tsx';
import { userMessageOf } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import {
  BitmapFigure,
  DrawingFigure,
  HeatMapFigure,
  LineFigure,
  TableFigure,
} from '../../charts/figures.tsx';
import { count, plural, formatMultiline } from '../../../data/text/format.ts';
import { pictureSize, reducedSummaryOf, tileOf } from '../../charts/result-shapes.ts';
import { numberFormatFor } from '../../formatting/numbers.ts';
import { decidedRanges } from '../../../client/api/decided-ranges.ts';

type ReduceState =
  | { readonly kind: 'working'; readonly read: number; readonly of: number }
  | { readonly kind: 'there'; readonly value: unknown }
  | { readonly kind: 'wrong'; readonly message: string };

/**
 * The size of the tiled picture; null if the results are not tiles. Until one has arrived, arguments
 * that name a `tile` size announce a picture.
 */
export function usePictureSize(
  job: Job,
  overview: Overview | null,
): { width: number; height: number } | null {
  const size = pictureSize(job.args);
  const isAnnounced = size !== null && 'tile' in (job.args as object) && job.progress.failed === 0;
  return (useIsPicture(job, overview, size !== null) ?? isAnnounced) ? size : null;
}

/** Whether the first available result is a tile; null until there is one. */
function useIsPicture(job: Job, overview: Overview | null, possible: boolean): boolean | null {
  const [is, setIs] = useState<boolean | null>(null);
  const first = decidedRanges(overview?.spans ?? [])[0]?.[0];
  useEffect(() => {
    if (!possible || is !== null || first === undefined) return;
    let isActive = true;
    job
      .peek(first, 1)
      .then(([result]) => {
        if (isActive && result !== undefined && !('error' in result))
          setIs(tileOf(result.value) !== null);
      })
      .catch(() => undefined);
    return () => {
      isActive = false;
    };
  }, [job, possible, is, first, overview]);
  return is;
}

const initialState: ReduceState = { kind: 'working', read: 0, of: 0 };

export function ReduceCard({ job, mine }: { job: Job; mine: boolean }) {
  // The step runs in this tab, so another user's code needs consent first, even in the sandbox.
  const [agreed, agree] = useState(mine);
  const [reduced, setReduced] = useState<ReduceState>(initialState);
  const [round, setRound] = useState(0);
  const hasFailures = job.progress.failed > 0;
  useEffect(() => {
    if (!agreed || hasFailures) return undefined;
    let isActive = true;
    job
      .reduced({
        acknowledge: false,
        onProgress: (read, of) => isActive && setReduced({ kind: 'working', read, of }),
      })
      .then((value) => isActive && setReduced({ kind: 'there', value }))
      .catch(
        (error: unknown) =>
          isActive && setReduced({ kind: 'wrong', message: userMessageOf(error) }),
      );
    return () => {
      isActive = false;
    };
  }, [job, round, agreed, hasFailures]);
  return (
    <section className="card stack" aria-label="Reduced result">
      <h2>Reduced result</h2>
      {hasFailures ? (
        <p className="mute">
          The reduce step has not run: it needs every result, and{' '}
          {plural(job.progress.failed, 'item')} failed.
        </p>
      ) : !agreed ? (
        <>
          <p className="mute">
            The reduce step combines all results into one value. It runs the submitter’s code in
            this tab’s sandbox.
          </p>
          <div>
            <button type="button" className="btn ghost small" onClick={() => agree(true)}>
              Run the reduce step here
            </button>
          </div>
        </>
      ) : reduced.kind === 'working' ? (
        <ReduceProgress {...reduced} items={job.progress.items} />
      ) : reduced.kind === 'wrong' ? (
        <>
          <Notice tone="coral">{reduced.message}</Notice>
          <div>
            <button
              type="button"
              className="btn ghost small"
              onClick={() => {
                setReduced(initialState);
                setRound(round + 1);
              }}
            >
              Run the reduce step again
            </button>
          </div>
        </>
      ) : (
        <ReducedValue value={reduced.value} />
      )}
    </section>
  );
}

/** Shows the progress of fetching the results, then of the step itself. */
function ReduceProgress({ read, of, items }: { read: number; of: number; items: number }) {
  const all = of > 0 && read === of;
  return (
    <>
      <p className="mute sm">
        {all
          ? 'The reduce step is running in this tab …'
          : `Fetching the results, ${count(read)} of ${count(of || items)} …`}
      </p>
      <SegmentedBar label="Results fetched" value={of === 0 ? 0 : read / of} />
      <Skeleton lines={5} label="The result of the reduce step" />
    </>
  );
}

function ReducedValue({ value }: { value: unknown }) {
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
  const text = useMemo(() => formatMultiline(value, shownCharsMax + 1), [value]);
  return (
    <>
      <pre className="reduced" tabIndex={0}>
        {text.slice(0, shownCharsMax)}
      </pre>
      {text.length > shownCharsMax ? (
        <p className="mute sm">This is only the beginning. The JSON download has all of it.</p>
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
