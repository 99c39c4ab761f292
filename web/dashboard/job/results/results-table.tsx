import { useEffect, useReducer, useState, type CSSProperties } from 'react';
import { firstOutputIn } from '../../../kernel/lib/jobs/resume-notice.ts';
import { hasEnded } from '../../../kernel/lib/jobs/terminal-states.ts';
import type { Job } from '../../../client/api/types.ts';
import { NumberCell } from '../../components/number-cell.tsx';
import { EmptyState, PeerName, Skeleton } from '../../components/widgets.tsx';
import { useSnapshot } from '../../shell/deps.ts';
import { itemField } from '../../../data/text/csv/input-fields.ts';
import { cellsAsWritten, type ResultColumn } from '../../../data/text/csv/result-columns.ts';
import { ResultFileList } from '../../downloads/result-file-list.tsx';
import { count, duration, formatMultiline, formatInline } from '../../../data/text/format.ts';
import { errorText, resultFilesOf, resultSummaryOf } from '../../../data/text/program-output.ts';
import { keyOfColumn, tookKey } from './numeric-columns.ts';
import type { DecidedRows } from '../../../client/api/decided-ranges.ts';
import { usePager } from '../../components/pager.tsx';
import { ImageValue } from './image-value.tsx';
import type { RowCache } from './row-cache.ts';
import { tableRowOf, type ResultRow } from './result-row.ts';
import { useVisibleRows } from './use-visible-rows.ts';

/** Browsers limit an element's height to about 30 million pixels, so longer tables are paged. */
const rowsPerPage = 200_000;
const rowPx = 36;
const rowPhonePx = 76;
/** A table with more columns than fit at this width scrolls sideways. */
const columnPxMin = 96;
const visibleColumns = 8;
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
  cache,
  onSort,
}: {
  job: Job;
  rows: DecidedRows;
  order: Uint32Array | null;
  sorting: Sorting;
  cache: RowCache;
  onSort: ((sorting: Sorting) => void) | null;
}) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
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
          {job.progress.withdrawn
            ? 'The results of withdrawn items stay with the submitter.'
            : hasEnded(job)
              ? 'The job ended before any part was done.'
              : 'Results appear here as soon as the first part is done.'}
        </p>
      </EmptyState>
    );
  const head = (label: string, key: string | null, className = '') => {
    const by = sorting.key === key;
    return (
      <span
        key={key}
        role="columnheader"
        title={label}
        className={className}
        aria-sort={by ? (sorting.descending ? 'descending' : 'ascending') : 'none'}
      >
        <button
          type="button"
          className="sort"
          disabled={onSort === null}
          onClick={() => onSort?.({ key, descending: by ? !sorting.descending : key !== null })}
        >
          {label}
          <span aria-hidden="true">{by ? (sorting.descending ? ' ↓' : ' ↑') : ''}</span>
        </button>
      </span>
    );
  };
  const columns = inPageOrder(cache.columns);
  const fetched = indices.flatMap((item) => cache.get(item) ?? []).map(tableRowOf);
  const columnHead = (column: ResultColumn) =>
    sorting.key === keyOfColumn(column) ||
    fetched.some((row) => typeof column.cellOf(row) === 'number') ? (
      head(labelOf(column), keyOfColumn(column))
    ) : (
      <span key={keyOfColumn(column)} role="columnheader" title={labelOf(column)}>
        {labelOf(column)}
      </span>
    );
  return (
    <div>
      <div
        className="rows"
        role="table"
        aria-label="Results"
        aria-rowcount={total + 1}
        style={gridOf(columns)}
      >
        <div role="rowgroup">
          <div role="row" className="rows-head" aria-rowindex={1}>
            {head('#', null, 'row-index')}
            {phone ? null : columns.map(columnHead)}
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
                    <Cells row={row} own={own} columns={phone ? null : columns} />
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
          .find((result) => firstOutputIn(result?.logs) !== undefined)}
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
        <bdi>{firstOutputIn(result.logs)?.slice(0, 160)}</bdi>
      </q>
      . Open Logs below to see what all items wrote.
    </p>
  );
}

/** Many input columns would push the results out of view, so they then come second. */
const inPageOrder = (columns: readonly ResultColumn[]): readonly ResultColumn[] =>
  columns.filter(({ source }) => source === 'input').length < visibleColumns
    ? columns
    : columns.toSorted((a, b) => Number(a.source === 'input') - Number(b.source === 'input'));

/** A failure whose result is gone has no time. */
const tookText = (result: ResultRow['result']) =>
  'error' in result && result.tookMs === 0 ? '' : duration(Math.max(result.tookMs, shownMsMin));

const labelOf = ({ source, key, name }: ResultColumn) =>
  source === 'value' && key === ''
    ? 'Result'
    : source === 'input' && key === itemField
      ? 'Input'
      : name;

/** The index, the donor and the duration have fixed widths. */
const gridOf = (columns: readonly ResultColumn[]) =>
  ({
    '--columns': `64px repeat(${columns.length}, minmax(0, 1fr)) 150px 72px`,
    '--width': `${322 + columns.length * columnPxMin}px`,
  }) as CSSProperties;

const cellText = (value: unknown) =>
  typeof value === 'number' ? (
    <NumberCell value={value} />
  ) : value === undefined ? (
    ''
  ) : (
    formatInline(value, 120)
  );

/** Without `columns`, as on a phone, the input and the result have one cell each. */
function Cells({
  row,
  own,
  columns,
}: {
  row: ResultRow;
  own: string | undefined;
  columns: readonly ResultColumn[] | null;
}) {
  const shown = tableRowOf(row);
  const { result } = shown;
  const cells = (source: ResultColumn['source']) =>
    columns &&
    cellsAsWritten(
      columns.filter((column) => column.source === source),
      shown,
    );
  const inputs = cells('input') ?? [row.input];
  const values = cells('value') ?? ['value' in result ? result.value : undefined];
  const cell = (className: string) => (value: unknown, i: number) => (
    <span key={i} role="cell" className={className} title={formatInline(value, 1_000)}>
      {cellText(value)}
    </span>
  );
  const inputCells = inputs.map(cell('value mute'));
  const areValuesFirst = columns?.[0]?.source === 'value';
  return (
    <>
      {areValuesFirst ? null : inputCells}
      {'error' in result ? (
        <span
          role="cell"
          className="value wrong"
          {...(values.length > 1 && {
            style: { gridColumn: `span ${values.length}` },
            'aria-colspan': values.length,
          })}
          title={result.error.message.slice(0, 1_000)}
        >
          {formatInline(`${result.error.name || 'Error'}: ${result.error.message}`, 120)}
        </span>
      ) : (
        values.map(cell('value'))
      )}
      {areValuesFirst ? inputCells : null}
      <span role="cell" className="row-by">
        {result.by.slice(0, 1).map((identity) => (
          <PeerName key={identity} identity={identity} self={own} />
        ))}
        {result.by.length > 1 ? <span className="mute"> +{result.by.length - 1}</span> : null}
      </span>
      <span role="cell" className="num row-took">
        {tookText(row.result)}
      </span>
    </>
  );
}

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
            {tookText(row.result)} by{' '}
            {row.result.by.flatMap((identity, position) => [
              position > 0 ? ', ' : '',
              <PeerName key={identity} identity={identity} self={own} />,
            ])}
            {row.result.checked === undefined ? '' : `. ${checkLabels[row.result.checked]}`}
          </p>
          <div className="row-both">
            <div>
              <h4 className="h2">Input</h4>
              <pre tabIndex={0}>{formatMultiline(row.input)}</pre>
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
