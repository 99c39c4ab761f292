import { memo, useMemo } from 'react';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { StorageUse } from '../../client/api/types.ts';
import {
  DeleteSelected,
  Selectable,
  useSelection,
  type Selection,
} from '../components/deletion.tsx';
import { FilterField } from '../components/filter-field.tsx';
import { RerunWarning } from '../components/rerun-warning.tsx';
import { JobStateBadge, PeerName, Pill } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { useHeldRows } from '../components/use-held.ts';
import { Link } from '../shell/router.tsx';
import { bytes, count, duration, rate, formatTimeLeft } from '../../data/text/format.ts';
import { formatDateTime } from '../formatting/date-time.ts';
import type { DisplayStatus } from '../components/display-state.ts';
import type { StatusOf } from '../components/use-display-status.ts';
import { usePager } from '../components/pager.tsx';
import { useDeps } from '../shell/deps.ts';
import { useHistoryState } from '../shell/use-history-state.ts';
import {
  filterJobsByName,
  nextSorting,
  sortJobs,
  sortJobsBy,
  sortKeys,
  stateFilters,
  type JobSorting,
  type StateFilter,
} from './sort-and-filter.ts';
import { JobBar } from '../components/job-bar.tsx';
import { doneCount, hasLocalWork, totalCount } from '../../protocol/jobs/item-counts.ts';

const pageRows = 25;
/** A shorter list is taken in at a glance. */
const filteredRowsMin = 8;

/**
 * A sortable, paged table of jobs, active ones first, with filters if there are many. `from` adds a
 * submitter column. Without it the jobs are the user's own, and can be deleted.
 */
export function JobTable({
  jobs,
  statusOf,
  from = false,
  stored,
}: {
  jobs: readonly JobSummary[];
  statusOf: StatusOf;
  from?: boolean;
  stored?: StorageUse['jobs'] | undefined;
}) {
  const list = from ? 'other jobs' : 'own jobs';
  const [filter, setFilter] = useHistoryState(`${list} filter`, '');
  const [state, setState] = useHistoryState<StateFilter>(`${list} state`, 'all');
  const [sorting, setSorting] = useHistoryState<JobSorting | null>(`${list} sorting`, null);
  const now = useWallClock();
  const named = useMemo(() => sortJobs(filterJobsByName(jobs, filter)), [jobs, filter]).map(
    (job) => {
      const storedBytes = stored?.[job.id];
      return { job, storedBytes, status: statusOf(job, { storedBytes }) };
    },
  );
  const matching = named.filter(stateFilters[state]);
  const [rows, ref, classOf] = useHeldRows(
    sorting === null ? matching : sortJobsBy(matching, sorting),
    ({ job }) => job.id,
    { view: JSON.stringify([filter, state, sorting]), all: named },
  );
  const found = rows.filter((row) => classOf(row) === undefined).map(({ job }) => job);
  const { first, end, pager, turn } = usePager(rows.length, pageRows, `${list} page`);
  const selection = useSelection(found);
  return (
    <div className="stack">
      {jobs.length >= filteredRowsMin || filter !== '' || state !== 'all' ? (
        <FilterField
          value={filter}
          change={(value) => {
            setFilter(value);
            turn(0);
          }}
          placeholder="job name"
          found={found.length}
          all={jobs.length}
          noun="job"
        >
          <label className="pick sm">
            Show{' '}
            <select
              value={state}
              onChange={(event) => {
                setState(event.target.value as StateFilter);
                turn(0);
              }}
            >
              {Object.keys(stateFilters).map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
        </FilterField>
      ) : null}
      {from ? null : <Toolbar jobs={found} selection={selection} stored={stored} />}
      <div className="scroll">
        <table className="jobs">
          <TableHead
            columns={[
              'Job',
              ...(from ? [['From', 'wide'] as const] : []),
              'State',
              'Progress',
              ['Items', 'num wide'],
              ['Time', 'wide'],
              ['Submitted', 'wide'],
              ...(from ? [] : [['Stored', 'num wide'] as const]),
            ]}
            sorting={{
              labels: Object.keys(sortKeys),
              by: sorting,
              onSort: (label) => {
                setSorting(nextSorting(sorting, label));
                turn(0);
              },
            }}
          />
          <tbody ref={ref}>
            {rows.length === 0 ? (
              <tr>
                <td colSpan={7} className="mute">
                  No job matches the filter.
                </td>
              </tr>
            ) : null}
            {rows.slice(first, end).map((row) => (
              <Row
                key={row.job.id}
                className={classOf(row)}
                job={row.job}
                {...row.status}
                from={from}
                now={now}
                storedBytes={row.storedBytes}
                isSelected={selection.ids.has(row.job.id)}
                select={from ? undefined : selection.select}
              />
            ))}
          </tbody>
        </table>
      </div>
      {pager}
    </div>
  );
}

function Toolbar({
  jobs,
  selection,
  stored,
}: {
  jobs: readonly JobSummary[];
  selection: Selection;
  stored: StorageUse['jobs'] | undefined;
}) {
  const { lull } = useDeps();
  const finished = jobs.filter(hasEnded).map(({ id }) => id);
  const isEmpty = selection.ids.size === 0;
  const total = jobs.reduce((sum, { id }) => sum + (stored?.[id] ?? 0), 0);
  return (
    <div className="table-tools">
      <span className="mute sm">
        {stored && `These jobs occupy ${bytes(total)}, with all copies.`}
      </span>
      <button
        type="button"
        className="btn ghost small"
        disabled={isEmpty && finished.length === 0}
        onClick={() => selection.select(isEmpty ? finished : [...selection.ids], isEmpty)}
      >
        {isEmpty ? 'Select finished' : 'Select none'}
      </button>
      <DeleteSelected
        selection={selection}
        noun="job"
        remove={async (id) => (lull.job(id) ?? (await lull.find(id))).delete()}
      >
        Input and results are deleted everywhere, and unfinished jobs are cancelled. This cannot be
        undone. <RerunWarning deleted={selection.ids} />
      </DeleteSelected>
    </div>
  );
}

/**
 * Memoised: the list is published up to ten times a second, and an unchanged summary keeps its
 * identity.
 */
const Row = memo(function Row({
  className,
  job,
  from,
  now,
  storedBytes,
  isSelected,
  select,
  ...shown
}: DisplayStatus & {
  className: string | undefined;
  job: JobSummary;
  from: boolean;
  now: number;
  storedBytes: number | undefined;
  isSelected: boolean;
  select: Selection['select'] | undefined;
}) {
  const stored = storedBytes === undefined ? '' : bytes(storedBytes);
  const submitted = formatDateTime(job.manifest.createdAt, Math.max(now, job.manifest.createdAt));
  const done = doneCount(shown) + shown.failed;
  const items = totalCount(shown);
  const left = items - done - shown.lost;
  const isCounted = shown.state !== 'loading' && shown.state !== 'unknown';
  return (
    <tr className={className}>
      <td>
        <Selectable id={job.id} name={job.manifest.name} isSelected={isSelected} select={select}>
          <Link to={`/jobs/${job.id}`} className="job-name" title={job.manifest.name}>
            {job.manifest.name}
          </Link>
          {job.manifest.rerun && <span className="mute sm"> rerun</span>}
          <span className="phone-only mute sm">
            {submitted}
            {stored && ' · '}
            <span className="nowrap">{stored}</span>
          </span>
        </Selectable>
      </td>
      {from ? (
        <td className="mute wide">
          <PeerName identity={job.manifest.submitter} />
        </td>
      ) : null}
      <td>
        {from ? (
          <>
            <Pill tone={shown.tone}>{shown.state}</Pill>{' '}
            <span className="sm mute">{shown.beside}</span>
          </>
        ) : (
          <JobStateBadge shown={shown} />
        )}
      </td>
      <td className="bar-cell">
        {/* A job that succeeded needs no progress bar. */}
        {!isCounted || (shown.state === 'done' && shown.failed + shown.lost === 0) ? null : (
          <JobBar label={`${job.manifest.name}, progress`} counts={shown} />
        )}
      </td>
      <td className="num wide">
        {shown.failed > 0 && shown.state !== 'done' ? (
          <span className="wrong">{count(shown.failed)} failed · </span>
        ) : null}
        {done === items || !isCounted ? null : <>{count(done)} of </>}
        {count(items)}
        {hasLocalWork(job) && <div className="sm mute">{count(job.committed)} by donors</div>}
        {job.reused && <div className="sm mute">{count(job.reused)} from earlier runs</div>}
      </td>
      <td className="mute wide nowrap">
        {shown.state === 'running' && left > 0 && !hasLocalWork(job)
          ? `${formatTimeLeft(job.ratePerSecond > 0 ? left / job.ratePerSecond : null)}${job.ratePerSecond > 0 ? `, ${rate(job.ratePerSecond)} per second` : ''}`
          : job.endedAt === null || job.endedAt < job.manifest.createdAt
            ? ''
            : duration(job.endedAt - job.manifest.createdAt)}
      </td>
      <td className="mute wide nowrap">{submitted}</td>
      {from ? null : <td className="num wide">{stored}</td>}
    </tr>
  );
});
