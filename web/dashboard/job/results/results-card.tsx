import { useRef, useState, type KeyboardEvent } from 'react';
import { countItems } from '../../../lib/collections/range-list.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { Job } from '../../../client/api/types.ts';
import { EmptyState, Skeleton } from '../../components/widgets.tsx';
import { count, plural } from '../../../data/text/format.ts';
import { useJobSummary, useSnapshot } from '../../shell/deps.ts';
import { hasReleasedResults } from '../calls.ts';
import { describeCoverage } from './coverage-text.ts';
import type { ResultStore } from './result-store.ts';
import { ResultsFilter } from './results-filter.tsx';
import { ResultsJson } from './results-json.tsx';
import { ResultsHistogram, ResultsPlot } from './results-plots.tsx';
import { ResultsTable } from './results-table.tsx';
import { effectiveFilter, noFilter } from './row-filter.ts';
import { SelectionDownload } from './selection-download.tsx';
import { donorColumn, errorColumn, indexColumn, tookColumn } from './table-columns.ts';
import { useStoreVersion } from './use-result-store.ts';
import { byIndex, useSelection } from './use-selection.ts';

const tabs = ['Table', 'Plot', 'Histogram', 'JSON'] as const;
type Tab = (typeof tabs)[number];

/** The results that pass a filter, as a table, plot, histogram or JSON, updated as more arrive. */
export function ResultsCard({ job, store }: { job: Job; store: ResultStore }) {
  useStoreVersion(store);
  const [chosenTab, setTab] = useState<Tab>('Table');
  const [sorting, setSorting] = useState(byIndex);
  const [typedFilter, setFilter] = useState(noFilter);
  const ownNames = useSnapshot((snapshot) => snapshot.ownNames);
  // A plot or a download needs results that are no longer stored.
  const isReleased = hasReleasedResults(useJobSummary(job.id));
  const tab = isReleased ? 'Table' : chosenTab;
  const Figure = tab === 'Plot' ? ResultsPlot : tab === 'Histogram' ? ResultsHistogram : null;
  const columns = [
    ...store.columns,
    ...store.parts,
    indexColumn,
    errorColumn,
    donorColumn((identity) => ownNames[identity] ?? nameOf(identity)),
    tookColumn,
  ];
  const filter = effectiveFilter(typedFilter);
  const { items, rows, coverage, isCurrent } = useSelection(
    store,
    columns,
    filter,
    sorting,
    Figure !== null,
  );
  const total = countItems(store.decided);
  if (isReleased && total === 0) return null;
  const isBusy = !isCurrent || coverage?.state === 'reading';
  const isCut = coverage !== null && Figure === null && store.cuts.hasCutCells;
  return (
    <section className="card stack results-card" aria-label="Results">
      <div className="between">
        <h2>{hasEnded(job) ? 'Results' : 'Results so far'}</h2>
        {isReleased ? null : <Tabs tab={tab} onTab={setTab} />}
      </div>
      <ResultsFilter filter={typedFilter} columns={columns} onChange={setFilter} />
      <div role="tabpanel" id={`panel-${tab}`} aria-label={tab} className="results-panel">
        {total === 0 ? (
          <NoResults job={job} />
        ) : Figure !== null ? (
          <Figure columns={store.plottable} rows={rows} reading={isBusy} name={job.name} />
        ) : tab === 'JSON' ? (
          <ResultsJson job={job} items={items} epoch={store.epoch} />
        ) : (
          <ResultsTable
            job={job}
            store={store}
            items={items}
            view={JSON.stringify([filter, sorting])}
            sorting={sorting}
            isBusy={isBusy}
            onSort={setSorting}
          />
        )}
      </div>
      <div className="between results-foot">
        <p className="mute sm" aria-live="polite">
          {filter === null
            ? plural(total, 'row')
            : `${count(items.count)} of ${plural(total, 'row')} match`}
          . {coverage && describeCoverage(coverage)}
          {isCut ? ' Long texts and lists are searched and sorted only by their beginning.' : ''}
          {isReleased
            ? ' Results are removed once their script has them. These are the ones that this page read before that.'
            : ''}
        </p>
        {isReleased || (filter === null && sorting.column === byIndex.column) ? null : (
          <SelectionDownload job={job} items={items} isReady={!isBusy || !hasEnded(job)} />
        )}
      </div>
    </section>
  );
}

function NoResults({ job }: { job: Job }) {
  const { committed, failed, withdrawn } = job.progress;
  if (committed + failed > 0) return <Skeleton lines={6} label="Results are being fetched" />;
  return (
    <EmptyState title={hasEnded(job) ? 'There are no results.' : 'No results yet.'}>
      <p className="mute sm">
        {withdrawn
          ? 'The results of withdrawn items stay with the submitter.'
          : hasEnded(job)
            ? 'The job ended before any part was done.'
            : 'Results appear here as soon as the first part is done.'}
      </p>
    </EmptyState>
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
