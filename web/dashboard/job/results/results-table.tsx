import { useEffect, useRef, useState, type CSSProperties } from 'react';
import { firstOutputIn } from '../../../protocol/jobs/resume-notice.ts';
import type { Job } from '../../../client/api/types.ts';
import type { DecidedRows } from '../../../client/api/decided-ranges.ts';
import { NumberCell } from '../../components/number-cell.tsx';
import { PeerName } from '../../components/widgets.tsx';
import { usePager } from '../../components/pager.tsx';
import { useSnapshot } from '../../shell/deps.ts';
import { count, formatInline } from '../../../data/text/format.ts';
import { ItemDetail, tookText } from './item-detail.tsx';
import type { ShortRow } from './result-row.ts';
import type { ResultStore } from './result-store.ts';
import {
  donorColumnId,
  errorColumn,
  indexColumn,
  tookColumn,
  type Column,
} from './table-columns.ts';
import { useDemand } from './use-result-store.ts';
import type { Sorting } from './use-selection.ts';
import { useVisibleRows } from './use-visible-rows.ts';

/** Browsers limit an element's height to about 17 million pixels, so longer tables are paged. */
const rowsPerPage = 200_000;
const rowPx = 36;
const visibleColumns = 8;
/** A column is wide enough for this much of a cell, and for all of a big integer. */
const [charsMin, charsMax] = [6, 20];
const [charPx, gapPx, donorPx, tookPx] = [8, 12, 150, 72];

/** A virtualised table: only the rows in view are rendered. It returns to its top for a new `view`. */
export function ResultsTable({
  job,
  store,
  items,
  view,
  sorting,
  isBusy,
  onSort,
}: {
  job: Job;
  store: ResultStore;
  items: DecidedRows;
  view: string;
  sorting: Sorting;
  isBusy: boolean;
  onSort: (sorting: Sorting) => void;
}) {
  const own = useSnapshot((snapshot) => snapshot.self?.identity);
  const [open, setOpen] = useState<number | null>(null);
  const { first, end, pager, turn } = usePager(items.count, rowsPerPage);
  const scroller = useRef<HTMLDivElement>(null);
  const positions = useVisibleRows(scroller, end - first, rowPx);
  // oxlint-disable react/exhaustive-deps -- each effect runs because its dependencies have changed
  useEffect(() => turn(0), [turn, view]);
  useEffect(() => void (scroller.current!.scrollTop = 0), [view, first]);
  // oxlint-enable react/exhaustive-deps
  const indices = positions.map((position) => items.itemAt(first + position));
  useDemand(store, { items: open === null ? indices : [...indices, open] });
  const rows = indices.map((index) => store.get(index));
  const columns = inPageOrder(store.columns);
  const grid = useGrid(columns, rows, job.progress.items);
  const head = (label: string, id: string, startsDescending: boolean, className?: string) => {
    const descending = sorting.column === id ? sorting.descending : undefined;
    return (
      <span
        key={id}
        role="columnheader"
        title={label}
        className={className}
        aria-sort={descending === undefined ? 'none' : descending ? 'descending' : 'ascending'}
      >
        <button
          type="button"
          className="sort"
          onClick={() => onSort({ column: id, descending: !(descending ?? !startsDescending) })}
        >
          <span>{label}</span>
          <span aria-hidden="true">{descending === undefined ? '' : descending ? '↓' : '↑'}</span>
        </button>
      </span>
    );
  };
  const close = () => {
    const table = scroller.current!;
    (table.querySelector<HTMLElement>('[aria-expanded=true]') ?? table).focus();
    setOpen(null);
  };
  return (
    <div>
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- a scrollable region must be reachable by keyboard */}
      <div
        ref={scroller}
        className="rows-view"
        role="group"
        tabIndex={0}
        aria-label="Rows of results"
      >
        <div
          role="table"
          aria-label="Results"
          aria-rowcount={items.count + 1}
          aria-busy={isBusy}
          style={grid}
        >
          <div role="row" className="rows-head" aria-rowindex={1}>
            {head('#', indexColumn.id, false, 'row-index')}
            {columns.map(({ label, id, isNumeric }) => head(label, id, isNumeric))}
            {head('By', donorColumnId, false)}
            {head('Took', tookColumn.id, true, 'num')}
          </div>
          <div role="rowgroup" className="rows-all" style={{ height: (end - first) * rowPx }}>
            {positions.map((position, i) => {
              const [index, row] = [indices[i]!, rows[i]];
              return (
                <div
                  key={position}
                  role="row"
                  aria-rowindex={first + position + 2}
                  className="rows-row"
                  style={{ top: position * rowPx }}
                >
                  <span role="cell" className="row-index">
                    <button
                      type="button"
                      className="link"
                      aria-expanded={open === index}
                      onClick={() => setOpen(open === index ? null : index)}
                    >
                      {count(index)}
                    </button>
                  </span>
                  {row === undefined ? (
                    <span role="cell" className="mute row-waits">
                      …
                    </span>
                  ) : (
                    <Cells row={row} own={own} columns={columns} />
                  )}
                </div>
              );
            })}
          </div>
        </div>
      </div>
      {pager}
      <LogsNote
        result={rows.find((row) => firstOutputIn(row?.result.logs) !== undefined)?.result}
      />
      {open === null ? null : (
        <ItemDetail
          key={open}
          job={job}
          index={open}
          short={store.get(open)}
          own={own}
          onClose={close}
        />
      )}
    </div>
  );
}

/** A warning may cast doubt on a value, so the first one among the visible rows is always shown. */
function LogsNote({ result }: { result: ShortRow['result'] | undefined }) {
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
const inPageOrder = (columns: readonly Column[]): readonly Column[] =>
  columns.filter(({ source }) => source === 'input').length < visibleColumns
    ? columns
    : columns.toSorted((a, b) => Number(a.source === 'input') - Number(b.source === 'input'));

/** Columns widen for the cells that come into view. They never narrow, so the header holds still. */
function useGrid(
  columns: readonly Column[],
  rows: readonly (ShortRow | undefined)[],
  items: number,
): CSSProperties {
  const [widest, setWidest] = useState<ReadonlyMap<string, number>>(new Map());
  const chars = columns.map((column) =>
    Math.max(
      widest.get(column.id) ?? charsMin,
      Math.min(column.label.length + 2, charsMax),
      ...rows.map((row) => (row === undefined ? 0 : charsOf(column, row))),
    ),
  );
  if (columns.some(({ id }, i) => chars[i] !== widest.get(id)))
    setWidest(new Map(columns.map(({ id }, i) => [id, chars[i]!])));
  const indexPx = charPx * (count(items).length + 3);
  const widths = chars.map((each) => charPx * each);
  const flexible = widths.map((px) => `minmax(${px}px, ${px}fr)`).join(' ');
  return {
    '--columns': `${indexPx}px ${flexible} ${donorPx}px ${tookPx}px`,
    minWidth: [indexPx, ...widths, donorPx, tookPx].reduce((sum, px) => sum + px + gapPx, 0),
  } as CSSProperties;
}

function charsOf(column: Column, row: ShortRow): number {
  const cell = shownCell(column, row);
  const { length } = cellText(cell);
  return typeof cell === 'bigint' ? length : Math.min(length, charsMax);
}

const shownCell = (column: Column, row: ShortRow) => column.spellingOf?.(row) ?? column.cellOf(row);

const cellText = (cell: unknown, max = 120) => (cell === undefined ? '' : formatInline(cell, max));

function Cells({
  row,
  own,
  columns,
}: {
  row: ShortRow;
  own: string | undefined;
  columns: readonly Column[];
}) {
  const { result } = row;
  const error = errorColumn.cellOf(row);
  const values = columns.filter(({ source }) => source === 'value');
  const cell = (column: Column) => {
    const shown = shownCell(column, row);
    if (error === undefined || column.source === 'input')
      return (
        <span
          key={column.id}
          role="cell"
          className={column.source === 'input' ? 'value mute' : 'value'}
          title={cellText(shown, 1_000)}
        >
          {typeof shown === 'number' ? <NumberCell value={shown} /> : cellText(shown)}
        </span>
      );
    // The error takes the place of all values.
    return column !== values[0] ? null : (
      <span
        key={column.id}
        role="cell"
        className="value wrong"
        {...(values.length > 1 && {
          style: { gridColumn: `span ${values.length}` },
          'aria-colspan': values.length,
        })}
        title={formatInline(error, 1_000)}
      >
        {formatInline(error, 120)}
      </span>
    );
  };
  return (
    <>
      {columns.map(cell)}
      <span role="cell" className="row-by">
        {result.by.slice(0, 1).map((identity) => (
          <PeerName key={identity} identity={identity} self={own} />
        ))}
        {result.by.length > 1 ? <span className="mute"> +{result.by.length - 1}</span> : null}
      </span>
      <span role="cell" className="num">
        {tookText(result)}
      </span>
    </>
  );
}
