import { useEffect, useMemo, useRef, useState, useCallback, type KeyboardEvent } from 'react';
import { hasEnded } from '../../../kernel/lib/jobs/terminal-states.ts';
import type { Job, Overview, Result } from '../../../client/api/types.ts';
import { Skeleton } from '../../components/widgets.tsx';
import { toJson } from '../../../data/values/write-json.ts';
import { count, plural } from '../../../data/text/format.ts';
import { columnRowsMax } from './numeric-columns.ts';
import { decidedRanges, decidedRows } from '../../../client/api/decided-ranges.ts';
import { usePager } from '../../components/pager.tsx';
import { useJobSummary } from '../../shell/deps.ts';
import { useLoaded } from '../../shell/use-loaded.ts';
import { countItems, subtract } from '../../../kernel/lib/collections/range-list.ts';
import { hasReleasedResults } from '../calls.ts';
import { RowCache } from './row-cache.ts';
import { ResultsHistogram, ResultsPlot } from './results-plots.tsx';
import { ResultsTable, type Sorting } from './results-table.tsx';
import { layoutOf } from './table-layout.ts';
import { useColumns, type LoadedColumns } from './use-columns.ts';

const tabs = ['Table', 'Plot', 'Histogram', 'JSON'] as const;
type Tab = (typeof tabs)[number];
const byIndex: Sorting = { key: null, descending: false };

/** The results as a table, plot, histogram or JSON, updated as more arrive. */
export function ResultsCard({ job, overview }: { job: Job; overview: Overview | null }) {
  const [chosenTab, setTab] = useState<Tab>('Table');
  const [chosenSorting, setSorting] = useState(byIndex);
  const spans = overview?.spans ?? null;
  const summary = useJobSummary(job.id);
  const released = summary?.release?.received;
  // Plots and sorting need all results.
  const isReleased = hasReleasedResults(summary);
  const tab = isReleased ? 'Table' : chosenTab;
  const sorting = isReleased ? byIndex : chosenSorting;
  const layout = layoutOf(summary?.manifest.columns);
  const needsColumns = tab === 'Plot' || tab === 'Histogram' || sorting.key !== null;
  const loaded = useColumns(job, spans, needsColumns, layout);
  const [cache] = useState(() => new RowCache(job, layout));
  const decided = useMemo(() => decidedRanges(spans ?? []), [spans]);
  // Fewer decided items mean that some are being recomputed, so cached rows are stale.
  const previousCount = useRef(0);
  useEffect(() => {
    if (countItems(decided) < previousCount.current) cache.clear();
    previousCount.current = countItems(decided);
  }, [cache, decided]);
  const rows = useMemo(() => {
    // Of a pool's released results, a page has only those that it fetched in time.
    const gone = released
      ? subtract(
          released,
          cache.indices.map((i) => [i, i + 1]),
        )
      : [];
    return decidedRows(subtract(decided, gone));
  }, [decided, released, cache]);
  const { columns, version } = loaded;
  const order = useMemo(
    () =>
      sorting.key === null || !columns.has(sorting.key)
        ? null
        : columns.order(sorting.key, sorting.descending),
    // oxlint-disable-next-line react/exhaustive-deps -- the columns grow in place: `version` signals a change
    [columns, version, sorting],
  );
  if (isReleased && rows.count === 0) return null;
  const Figure = tab === 'Plot' ? ResultsPlot : ResultsHistogram;
  return (
    <section className="card stack results-card" aria-label="Results">
      <div className="between">
        <h2>{hasEnded(job) ? 'Results' : 'Results so far'}</h2>
        {isReleased ? null : <Tabs tab={tab} onTab={setTab} />}
      </div>
      <div role="tabpanel" id={`panel-${tab}`} aria-label={tab} className="results-panel">
        {overview === null ? (
          <Skeleton lines={6} label="Results are being fetched" />
        ) : tab === 'Table' ? (
          <>
            {sorting.key === null ? null : (
              <Loading loaded={loaded} of={rows.count} doing="sorted" />
            )}
            <ResultsTable
              job={job}
              rows={rows}
              order={order}
              sorting={sorting}
              cache={cache}
              onSort={isReleased ? null : setSorting}
            />
            {isReleased ? (
              <p className="mute sm">
                Results are removed once their script has them. These are the ones that this page
                read before that.
              </p>
            ) : null}
          </>
        ) : tab === 'JSON' ? (
          <ResultsJson job={job} rows={rows} />
        ) : (
          <>
            <Loading loaded={loaded} of={rows.count} doing="drawn" />
            <Figure columns={columns} version={version} reading={!loaded.all} name={job.name} />
          </>
        )}
      </div>
    </section>
  );
}

function Tabs({ tab, onTab }: { tab: Tab; onTab: (tab: Tab) => void }) {
  const list = useRef<HTMLDivElement>(null);
  const keyDown = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step === undefined) return;
    const next = tabs[(tabs.indexOf(tab) + step + tabs.length) % tabs.length]!;
    onTab(next);
    list.current?.querySelector<HTMLElement>(`#tab-${next}`)?.focus();
    event.preventDefault();
  };
  return (
    <div ref={list} className="tabs" role="tablist" aria-label="Result view" onKeyDown={keyDown}>
      {tabs.map((each) => (
        <button
          key={each}
          type="button"
          role="tab"
          id={`tab-${each}`}
          aria-selected={each === tab}
          {...(each === tab && { 'aria-controls': `panel-${each}` })}
          tabIndex={each === tab ? 0 : -1}
          onClick={() => onTab(each)}
        >
          {each}
        </button>
      ))}
    </div>
  );
}

function Loading({
  loaded: { columns, all, full },
  of,
  doing,
}: {
  loaded: LoadedColumns;
  of: number;
  doing: string;
}) {
  return (
    <p className="mute sm results-said" aria-live="polite">
      {full && of > columnRowsMax
        ? `The first ${count(columnRowsMax)} of ${count(of)} are ${doing}.`
        : all
          ? ''
          : `${count(columns.size)} of ${plural(of, 'result')} read so far …`}
    </p>
  );
}

const jsonItems = 50;

/** One page of results, in the format of the download. */
function ResultsJson({
  job,
  rows,
}: {
  job: Job;
  rows: { readonly count: number; itemAt(row: number): number };
}) {
  const { first, end, pager } = usePager(rows.count, jsonItems);
  const read = useCallback(async () => {
    const found: Result[] = [];
    for (let row = first; row < end;) {
      const from = rows.itemAt(row);
      let more = 1;
      while (row + more < end && rows.itemAt(row + more) === from + more) more++;
      found.push(...(await job.peek(from, more)));
      row += more;
    }
    return found
      .map((result) => toJson(result, { placeholder: String }).slice(0, 4_000))
      .join('\n');
  }, [job, rows, first, end]);
  const { value: text, error } = useLoaded(read);
  return (
    <div className="stack">
      <pre className="json" tabIndex={0} aria-label="Results as JSON">
        {rows.count === 0
          ? hasEnded(job)
            ? 'There are no results.'
            : 'No results yet.'
          : error !== ''
            ? 'The results cannot be fetched right now: their holders are not responding.'
            : (text ?? 'Fetching the results …')}
      </pre>
      {pager}
    </div>
  );
}
