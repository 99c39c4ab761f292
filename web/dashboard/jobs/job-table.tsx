import { memo, useMemo, useState } from 'react';
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { useWall } from '../data/use-wall.ts';
import { FilterField } from '../pieces/filter-field.tsx';
import { Pager, pageThere } from '../pieces/pager.tsx';
import { Bar, JobStateBadge, PeerName, Pill } from '../pieces/pieces.tsx';
import { TableHead } from '../pieces/table-head.tsx';
import { Link } from '../shell/router.tsx';
import { count, duration, rate, timeLeft } from '../view/format.ts';
import { when } from '../view/when.ts';
import { hasWorkersOf, shownState } from '../job/shown-state.ts';
import { useSnapshot } from '../shell/deps.ts';
import { membersMet } from '../snapshots.ts';
import { listed, named } from './order.ts';

const pageRows = 25;

/** A paged table of jobs, active ones first, with a name filter if there are many. `from` adds a submitter column. */
export function JobTable({ jobs, from = false }: { jobs: readonly JobSummary[]; from?: boolean }) {
  const [filter, setFilter] = useState('');
  const [wanted, setPage] = useState(0);
  const now = useWall();
  const found = useMemo(() => listed(named(jobs, filter)), [jobs, filter]);
  const page = pageThere(found.length, pageRows, wanted);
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

/** Memoised: the list is published up to ten times a second, and an unchanged summary keeps its identity. */
const Row = memo(function Row({ job, from, now }: { job: JobSummary; from: boolean; now: number }) {
  const submitted = when(job.manifest.createdAt, Math.max(now, job.manifest.createdAt));
  const done = job.committed + job.failed;
  const share = job.items === 0 ? 0 : done / job.items;
  const left = job.items - done;
  const hasWorkers = useSnapshot((snapshot) => hasWorkersOf(job, membersMet(snapshot), snapshot.groups?.value));
  const shown = shownState(job, hasWorkers);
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
            <Pill tone={shown.tone}>{shown.state}</Pill> <span className="sm mute">{shown.beside}</span>
          </>
        ) : (
          <JobStateBadge shown={shown} />
        )}
      </td>
      <td className="bar-cell">
        {/* A job that succeeded needs no progress bar. */}
        {shown.state === 'done' && job.failed === 0 ? null : (
          <Bar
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
        {job.failed > 0 && shown.beside === '' ? <span className="wrong">{count(job.failed)} failed · </span> : null}
        {done === job.items ? null : <>{count(done)} of </>}
        {count(job.items)}
      </td>
      <td className="mute wide nowrap">
        {shown.state === 'running'
          ? `${timeLeft(job.ratePerSecond > 0 ? left / job.ratePerSecond : null)}${job.ratePerSecond > 0 ? `, ${rate(job.ratePerSecond)} per second` : ''}`
          : job.endedAt === null || job.endedAt < job.manifest.createdAt
            ? ''
            : duration(job.endedAt - job.manifest.createdAt)}
      </td>
      <td className="mute wide nowrap">{submitted}</td>
    </tr>
  );
});
