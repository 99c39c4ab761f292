import { memo, useMemo, useState } from 'react';
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { FilterField } from '../components/filter-field.tsx';
import { Pager, clampPage } from '../components/pager.tsx';
import { SegmentedBar, JobStateBadge, PeerName, Pill } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { Link } from '../shell/router.tsx';
import { count, duration, rate, formatTimeLeft } from '../../text/format.ts';
import { formatDateTime } from '../formatting/date-time.ts';
import { hasWorkersOf, displayStateOf } from '../job/status/display-state.ts';
import { useSnapshot } from '../shell/deps.ts';
import { joinedMembers } from '../snapshot-store.ts';
import { sortJobs, filterJobsByName } from './sort-and-filter.ts';

const pageRows = 25;

/**
 * A paged table of jobs, active ones first, with a name filter if there are many. `from` adds a
 * submitter column.
 */
export function JobTable({ jobs, from = false }: { jobs: readonly JobSummary[]; from?: boolean }) {
  const [filter, setFilter] = useState('');
  const [requestedPage, setPage] = useState(0);
  const now = useWallClock();
  const found = useMemo(() => sortJobs(filterJobsByName(jobs, filter)), [jobs, filter]);
  const page = clampPage(found.length, pageRows, requestedPage);
  return (
    <div className="stack">
      {jobs.length > pageRows || filter !== '' ? (
        <FilterField
          value={filter}
          change={(value) => {
            setFilter(value);
            setPage(0);
          }}
          placeholder="job name"
          found={found.length}
          all={jobs.length}
          noun="job"
        />
      ) : null}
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
            ]}
          />
          <tbody>
            {found.length === 0 ? (
              <tr>
                <td colSpan={from ? 7 : 6} className="mute">
                  No job matches the filter.
                </td>
              </tr>
            ) : null}
            {found.slice(page * pageRows, (page + 1) * pageRows).map((job) => (
              <Row key={job.id} job={job} from={from} now={now} />
            ))}
          </tbody>
        </table>
      </div>
      <Pager rows={found.length} pageRows={pageRows} page={page} turn={setPage} />
    </div>
  );
}

/**
 * Memoised: the list is published up to ten times a second, and an unchanged summary keeps its
 * identity.
 */
const Row = memo(function Row({ job, from, now }: { job: JobSummary; from: boolean; now: number }) {
  const submitted = formatDateTime(job.manifest.createdAt, Math.max(now, job.manifest.createdAt));
  const done = job.committed + job.failed;
  const share = job.items === 0 ? 0 : done / job.items;
  const left = job.items - done;
  const hasWorkers = useSnapshot((snapshot) =>
    hasWorkersOf(job, joinedMembers(snapshot), snapshot.groups?.value),
  );
  const shown = displayStateOf(job, hasWorkers);
  return (
    <tr>
      <td>
        <Link to={`/jobs/${job.id}`} className="job-name" title={job.manifest.name}>
          {job.manifest.name}
        </Link>
        <span className="phone-only mute sm">{submitted}</span>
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
        {shown.state === 'done' && job.failed === 0 ? null : (
          <SegmentedBar
            label={`${job.manifest.name}, progress`}
            value={share}
            shares={[
              { tone: 'tide', share: job.items === 0 ? 0 : job.committed / job.items },
              { tone: 'coral', share: job.items === 0 ? 0 : job.failed / job.items },
            ]}
          />
        )}
      </td>
      <td className="num wide">
        {job.failed > 0 && shown.beside === '' ? (
          <span className="wrong">{count(job.failed)} failed · </span>
        ) : null}
        {done === job.items ? null : <>{count(done)} of </>}
        {count(job.items)}
      </td>
      <td className="mute wide nowrap">
        {shown.state === 'running'
          ? `${formatTimeLeft(job.ratePerSecond > 0 ? left / job.ratePerSecond : null)}${job.ratePerSecond > 0 ? `, ${rate(job.ratePerSecond)} per second` : ''}`
          : job.endedAt === null || job.endedAt < job.manifest.createdAt
            ? ''
            : duration(job.endedAt - job.manifest.createdAt)}
      </td>
      <td className="mute wide nowrap">{submitted}</td>
    </tr>
  );
});
