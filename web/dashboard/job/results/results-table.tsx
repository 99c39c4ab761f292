import {
  Fragment,
  useEffect,
  useMemo,
  useReducer,
  useRef,
  useState,
  type CSSProperties,
} from 'react';
import { hasEnded } from '../../../kernel/lib/jobs/terminal-states.ts';
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import type { Job } from '../../../client/api/types.ts';
import { EmptyState, PeerName, Skeleton } from '../../components/widgets.tsx';
import { useSnapshot } from '../../shell/deps.ts';
import { isRow } from '../../../data/text/csv/results-table.ts';
import { ResultFileList } from '../../downloads/result-file-list.tsx';
import { count, duration, formatMultiline, formatInline } from '../../../data/text/format.ts';
import { errorText, resultFilesOf, resultSummaryOf } from '../../../data/text/program-output.ts';
import { tookKey } from './numeric-columns.ts';
import type { DecidedRows } from '../../../client/api/decided-ranges.ts';
import { usePager } from '../../components/pager.tsx';
import { ImageValue } from './image-value.tsx';
import { RowCache } from './row-cache.ts';
import type { ResultRow } from './result-row.ts';
import { plainShape, type TableShape } from './infer-table-columns.ts';
import { useVisibleRows } from './use-visible-rows.ts';

/** Browsers limit an element's height to about 30 million pixels, so longer tables are paged. */
const rowsPerPage = 200_000;
const rowPx = 36;
const rowPhonePx = 76;
/** Browser clocks are coarse; this avoids showing a duration of zero. */
const shownMsMin = 0.1;

export interface Sorting {
  /** null sorts by item index. */
  readonly key: string | null;
  readonly descending: boolean;
}

const checkLabels = {
  agreed: 'These donors got the same result.',
  trusted: 'Accepted because of this donor’s good record.',
  intervals: 'Its end and a sample of its intervals were repeated.',
  audited: 'A random sample of the results passed on the submitter’s own machine.',
  pending: 'Checks may still replace this result.',
  disputed: 'Every donor got a different result.',
} as const;

/**
 * A virtualised table of all decided items: only visible rows are fetched. `order` is set when
 * sorting by a column.
 */
export function ResultsTable({
  job,
  rows,
  order,
  sorting,
  keys,
  onSort,
}: {
  job: Job;
  rows: DecidedRows;
  order: Uint32Array | null;
  sorting: Sorting;
  keys: readonly string[];
  onSort: (sorting: Sorting) => void;
}) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const cache = useMemo(() => new RowCache(job), [job]);
  const [, redraw] = useReducer((n: number) => n + 1, 0);
  const [open, setOpen] = useState<number | null>(null);
  const phone = usePhone();
  useEffect(() => {
    const cancel = cache.subscribe(redraw);
    return () => {
      cancel();
      cache.setVisible([]);
    };
  }, [cache]);
  // Fewer rows mean that items are being recomputed, so cached rows are stale.
  const previousCount = useRef(0);
  useEffect(() => {
    if (rows.count < previousCount.current) cache.clear();
    previousCount.current = rows.count;
  }, [cache, rows.count]);
  const total = order?.length ?? rows.count;
  const { first: from, end, pager } = usePager(total, rowsPerPage);
  const shown = end - from;
  const heightPx = phone ? rowPhonePx : rowPx;
  const [visibleRows, scroller] = useVisibleRows(shown, heightPx);
  const itemAt = (row: number) => {
    if (order !== null) return order[row]!;
    return rows.itemAt(sorting.descending ? total - 1 - row : row);
  };
  const indices = visibleRows.map((index) => itemAt(from + index));
  const indicesKey = indices.join();
  useEffect(() => {
    cache.setVisible(indices);
    // oxlint-disable-next-line react/exhaustive-deps -- the list is new on every render; `indicesKey` signals a change
  }, [cache, indicesKey]);
  if (total === 0 && job.progress.committed + job.progress.failed > 0)
    return <Skeleton lines={6} label="Results are being fetched" />;
  if (total === 0)
    return (
      <EmptyState title={hasEnded(job) ? 'There are no results.' : 'No results yet.'}>
        <p className="mute sm">
          {hasEnded(job)
            ? 'The job ended before any part was done.'
            : 'Results appear here as soon as the first part is done.'}
        </p>
      </EmptyState>
    );
  const head = (label: string, key: string | null, className = '') => {
    const by = sorting.key === key;
    return (
      <span
        role="columnheader"
        className={className}
        aria-sort={by ? (sorting.descending ? 'descending' : 'ascending') : 'none'}
      >
        <button
          type="button"
          className="sort"
          onClick={() => onSort({ key, descending: by ? !sorting.descending : key !== null })}
        >
          {label}
          <span aria-hidden="true">{by ? (sorting.descending ? ' ↓' : ' ↑') : ''}</span>
        </button>
      </span>
    );
  };
  const valueKey =
    sorting.key !== null && sorting.key !== tookKey ? sorting.key : (keys[0] ?? null);
  const shape = phone ? plainShape : cache.shape;
  const inputColumns =
    shape.inputColumns === 'none'
      ? []
      : shape.inputColumns === 'whole'
        ? ['Input']
        : shape.inputColumns;
  return (
    <div>
      <div
        className="rows"
        role="table"
        aria-label="Results"
        aria-rowcount={total + 1}
        style={{ '--columns': gridColumnsOf(inputColumns.length, shape) } as CSSProperties}
      >
        <div role="rowgroup">
          <div role="row" className="rows-head" aria-rowindex={1}>
            {head('#', null, 'row-index')}
            {inputColumns.map((name) => (
              <span key={name} role="columnheader">
                {name}
              </span>
            ))}
            {shape.result !== null ? (
              shape.result.map((name) =>
                shape.numbers.includes(name) ? (
                  <Fragment key={name}>{head(name, name)}</Fragment>
                ) : (
                  <span key={name} role="columnheader">
                    {name}
                  </span>
                ),
              )
            ) : valueKey === null ? (
              <span role="columnheader">Result</span>
            ) : (
              head(valueKey === '' ? 'Result' : `Result, by ${valueKey}`, valueKey)
            )}
            <span role="columnheader" className="row-by">
              By
            </span>
            {head('Took', tookKey, 'num row-took')}
          </div>
        </div>
        {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- a scrollable region must be reachable by keyboard */}
        <div
          ref={scroller}
          className="rows-body"
          role="rowgroup"
          tabIndex={0}
          aria-label="Rows of results"
          style={{ '--all': `${shown * heightPx}px` } as CSSProperties}
        >
          <div className="rows-all" style={{ height: shown * heightPx }}>
            {visibleRows.map((index, i) => {
              const item = indices[i]!;
              const row = cache.get(item);
              return (
                <div
                  key={index}
                  role="row"
                  aria-rowindex={from + index + 2}
                  className="rows-row"
                  style={{ transform: `translateY(${index * heightPx}px)` }}
                >
                  <span role="cell" className="row-index">
                    <button
                      type="button"
                      className="link"
                      aria-expanded={open === item}
                      onClick={() => setOpen(open === item ? null : item)}
                    >
                      {count(item)}
                    </button>
                  </span>
                  {row === undefined ? (
                    <span role="cell" className="mute row-waits">
                      …
                    </span>
                  ) : (
                    <Cells row={row} own={own} shape={shape} />
                  )}
                </div>
              );
            })}
          </div>
        </div>
      </div>
      {pager}
      <LogsNote
        result={indices
          .map((item) => cache.get(item)?.result)
          .find((result) => result?.logs !== undefined)}
      />
      {open === null ? null : (
        <Detail index={open} row={cache.get(open)} own={own} onClose={() => setOpen(null)} />
      )}
    </div>
  );
}

/** A warning may cast doubt on a value, so the first one among the visible rows is always shown. */
function LogsNote({ result }: { result: ResultRow['result'] | undefined }) {
  if (result === undefined) return null;
  return (
    <p className="sm mute logs-note">
      Item {count(result.index)} wrote{' '}
      <q>
        <bdi>{result.logs?.[0]?.slice(0, 160)}</bdi>
      </q>
      . Open Logs below to see what all items wrote.
    </p>
  );
}

/** The last two columns, donor and duration, are narrow. */
const gridColumnsOf = (inputColumns: number, { result }: TableShape) =>
  `64px ${inputColumns === 0 ? '' : `repeat(${inputColumns}, minmax(0, ${inputColumns > 1 ? 1 : 0.8}fr)) `}${result === null ? 'minmax(0, 1.4fr)' : `repeat(${result.length}, minmax(0, 1fr))`} 150px 72px`;

/** Rounds numbers to six digits for comparison; the item's detail view shows them in full. */
const cellText = (value: unknown) =>
  typeof value === 'number' && !Number.isInteger(value)
    ? String(Number(value.toPrecision(6)))
    : value === undefined
      ? ''
      : formatInline(value, 120);

function Cells({
  row: { result, input },
  own,
  shape,
}: {
  row: ResultRow;
  own: string | undefined;
  shape: TableShape;
}) {
  const failed = 'error' in result;
  const shownInput = failed ? (result.error.input ?? input) : input;
  const inputs =
    shape.inputColumns === 'none'
      ? []
      : shape.inputColumns === 'whole'
        ? [shownInput]
        : valuesOf(shownInput, shape.inputColumns);
  const numbers = new Map(
    cellsOf(input)?.flatMap(({ column, value, text }) =>
      typeof value === 'number' ? [[column, text] as const] : [],
    ),
  );
  const written =
    typeof shape.inputColumns === 'string'
      ? []
      : shape.inputColumns.map((column) => numbers.get(column));
  const values = failed || shape.result === null ? null : valuesOf(result.value, shape.result);
  return (
    <>
      {inputs.map((each, i) => (
        <span
          key={i}
          role="cell"
          className="value mute"
          title={written[i] ?? formatInline(each, 1_000)}
        >
          {written[i] ?? cellText(each)}
        </span>
      ))}
      {values === null ? (
        <span
          role="cell"
          className={failed ? 'value wrong' : 'value'}
          {...(shape.result !== null && {
            style: { gridColumn: `span ${shape.result.length}` },
            'aria-colspan': shape.result.length,
          })}
          title={
            failed
              ? result.error.message.slice(0, 1_000)
              : formatInline(resultSummaryOf(result.value), 1_000)
          }
        >
          {failed
            ? `failed: ${formatInline(result.error.message, 120)}`
            : formatInline(resultSummaryOf(result.value), 120)}
        </span>
      ) : (
        values.map((each, i) => (
          <span key={i} role="cell" className="value" title={formatInline(each, 1_000)}>
            {cellText(each)}
          </span>
        ))
      )}
      <span role="cell" className="row-by">
        {result.by.slice(0, 1).map((identity) => (
          <PeerName key={identity} identity={identity} self={own} />
        ))}
        {result.by.length > 1 ? <span className="mute"> +{result.by.length - 1}</span> : null}
      </span>
      <span role="cell" className="num row-took">
        {duration(Math.max(result.tookMs, shownMsMin))}
      </span>
    </>
  );
}

const valuesOf = (record: unknown, keys: readonly string[]): unknown[] =>
  keys.map((key) => (isRow(record) && Object.hasOwn(record, key) ? record[key] : undefined));

/** The input, result and logs of one item. */
function Detail({
  index,
  row,
  own,
  onClose,
}: {
  index: number;
  row: ResultRow | undefined;
  own: string | undefined;
  onClose: () => void;
}) {
  return (
    <section className="row-detail stack" aria-label={`Item ${index}`}>
      <div className="between">
        <h3>Item {count(index)}</h3>
        <button type="button" className="btn ghost small" onClick={onClose}>
          Close
        </button>
      </div>
      {row === undefined ? (
        <p className="mute sm">Fetching the item …</p>
      ) : (
        <>
          <p className="sm mute">
            {duration(Math.max(row.result.tookMs, shownMsMin))} by{' '}
            {row.result.by.flatMap((identity, position) => [
              position > 0 ? ', ' : '',
              <PeerName key={identity} identity={identity} self={own} />,
            ])}
            {row.result.checked === undefined ? '' : `. ${checkLabels[row.result.checked]}`}
          </p>
          <div className="row-both">
            <div>
              <h4 className="h2">Input</h4>
              <pre tabIndex={0}>
                {formatMultiline(
                  'error' in row.result ? (row.result.error.input ?? row.input) : row.input,
                )}
              </pre>
            </div>
            <div>
              <h4 className="h2">{'error' in row.result ? 'Error' : 'Result'}</h4>
              <pre tabIndex={0}>
                {'error' in row.result
                  ? errorText(row.result.error).slice(0, 8_000)
                  : formatMultiline(resultSummaryOf(row.result.value))}
              </pre>
            </div>
          </div>
          {'error' in row.result ? null : (
            <ResultFileList files={resultFilesOf(row.result.value)} />
          )}
          {'error' in row.result ? null : (
            <ImageValue value={row.result.value} name={`The picture of item ${index}`} />
          )}
          {row.result.logs === undefined ? null : (
            <div>
              <h4 className="h2">Output</h4>
              <pre tabIndex={0}>{row.result.logs.join('\n')}</pre>
            </div>
          )}
        </>
      )}
    </section>
  );
}

function usePhone(): boolean {
  const [phone, setPhone] = useState(() => matchMedia('(max-width: 720px)').matches);
  useEffect(() => {
    const query = matchMedia('(max-width: 720px)');
    const change = () => setPhone(query.matches);
    query.addEventListener('change', change);
    return () => query.removeEventListener('change', change);
  }, []);
  return phone;
}
