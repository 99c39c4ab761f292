import { useCallback, useEffect, useState } from 'react';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import type { Neighbour } from '../../kernel/protocol/contracts/groups.ts';
import type { ClockRelationOfJob, JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { usePolled } from '../shell/use-polled.ts';
import { displayStateOf } from '../components/display-state.ts';
import { JobStateBadge, Pill } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { joinedMembers } from '../snapshot-store.ts';
import { plural } from '../../data/text/format.ts';
import { TableHead } from '../components/table-head.tsx';
import {
  clockLines,
  formatEventCounts,
  formatRelationHistory,
  describeRelation,
  toneOfRelation,
  withRelations,
  type LedgerRelations,
} from './neighbour-messages.ts';

const clockLinesShown = 12;

/** Any member may replicate a job, so all are watched, but only while this is shown. */
function useRelations(): readonly ClockRelationOfJob[] {
  const { network } = useDeps();
  const key = useSnapshot((snapshot) =>
    (joinedMembers(snapshot) ?? [])
      .map(({ peer }) => peer)
      .toSorted()
      .join(' '),
  );
  const [relations, setRelations] = useState<LedgerRelations>(new Map());
  useEffect(() => {
    const peers = key === '' ? [] : key.split(' ');
    const cancels = peers.map((peer) =>
      network.watchRelations(peer, (reported) =>
        setRelations((before) => withRelations(before, reported)),
      ),
    );
    return () => {
      for (const cancel of cancels) cancel();
    };
  }, [network, key]);
  return [...relations.values()];
}

interface ReplicatedJobsProps {
  readonly group: string;
  readonly neighbours: readonly Neighbour[];
}

/** Reachability is monitored only for neighbours. */
const isCutOff = (id: string, neighbours: readonly Neighbour[]) =>
  neighbours.some(({ group, up }) => group === id && !up);

/** The jobs whose ledgers this group exchanges with others, and how the copies compare. */
export function ReplicatedJobs({ group, neighbours }: ReplicatedJobsProps) {
  const jobs = useSnapshot((snapshot) => snapshot.jobs) ?? [];
  const relations = useRelations().toSorted((a, b) => a.group.localeCompare(b.group));
  const relationsOf = ({ id }: JobSummary) => relations.filter(({ job }) => job === id);
  const [selected, select] = useState<string | null>(null);
  const shared = jobs.filter((job) => !job.partial && relationsOf(job).length > 0).slice(0, 50);
  const chosen = shared.find(({ id }) => id === selected);
  return (
    <section className="card stack" aria-label="Jobs between groups">
      <h2>Jobs between groups</h2>
      {shared.length === 0 ? (
        <p className="mute">
          This group replicates no job now. A large job’s ledger is stored by its home, two standby
          groups, and anyone who opens the job.
        </p>
      ) : (
        <div className="scroll">
          <table>
            <TableHead columns={['Job', 'State here', ['Home', 'wide'], 'Ledger compared with']} />
            <tbody>
              {shared.map((job) => (
                <tr key={job.id} className={job.id === selected ? 'chosen' : undefined}>
                  <td>
                    <button
                      type="button"
                      className="link"
                      aria-pressed={job.id === selected}
                      onClick={() => select(job.id === selected ? null : job.id)}
                    >
                      {job.manifest.name || `job ${job.id.slice(0, 8)}`}
                    </button>
                  </td>
                  <td>
                    <JobStateBadge shown={displayStateOf(job, null)} />
                  </td>
                  <td className="wide">{job.home === group ? 'here' : groupNameOf(job.home)}</td>
                  <td>
                    {relationsOf(job).map((relation) => (
                      <RelationLine
                        key={relation.group}
                        relation={relation}
                        up={!isCutOff(relation.group, neighbours)}
                      />
                    ))}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {chosen === undefined ? null : (
        <JobClock
          key={chosen.id}
          job={chosen}
          neighbours={neighbours}
          relations={relationsOf(chosen)}
        />
      )}
    </section>
  );
}

function RelationLine({ relation, up }: { relation: ClockRelationOfJob; up: boolean }) {
  return (
    <div title={describeRelation(relation.relation)}>
      {groupNameOf(relation.group)}{' '}
      <Pill tone={toneOfRelation[relation.relation]}>{relation.relation}</Pill>{' '}
      <span className="mute sm">{up ? formatEventCounts(relation) : 'at last contact'}</span>
    </div>
  );
}

interface JobClockProps {
  readonly job: JobSummary;
  readonly neighbours: readonly Neighbour[];
  readonly relations: readonly ClockRelationOfJob[];
}

/** Shows a job's vector clock and its latest merges. */
function JobClock({ job, neighbours, relations }: JobClockProps) {
  const { network } = useDeps();
  const load = useCallback(
    async () => clockLines(await network.clockOf(job.id)),
    [network, job.id],
  );
  const { value: lines, error } = usePolled(load, 2_000);
  const events = lines?.reduce((sum, line) => sum + line.events, 0) ?? 0;
  return (
    <div className="stack job-clock" role="group" aria-label={`Clock of ${job.manifest.name}`}>
      <h3>
        {job.manifest.name || `job ${job.id.slice(0, 8)}`} <Link to={`/jobs/${job.id}`}>open</Link>
      </h3>
      <ul className="plain stack">
        {relations.map((relation) => (
          <li key={relation.group}>
            <b>{groupNameOf(relation.group)}</b>: {formatRelationHistory(relation)}.{' '}
            {isCutOff(relation.group, neighbours)
              ? 'That group is cut off: each side continues independently.'
              : relation.words || describeRelation(relation.relation)}
            {relation.lastMergeAt === null ? null : (
              <span className="mute">
                {' '}
                Last merge at {new Date(relation.lastMergeAt).toLocaleTimeString()}.
              </span>
            )}
          </li>
        ))}
      </ul>
      {error === '' ? null : <p role="alert">{error}</p>}
      {lines === null ? null : (
        <>
          <p className="sm">
            Local vector clock: {plural(events, 'event')}, written by {plural(lines.length, 'tab')}.
          </p>
          <ul className="plain clock-lines">
            {lines.slice(0, clockLinesShown).map(({ actor, name, held }) => (
              <li key={actor}>
                <span>{name}</span> <span className="mono">{held}</span>
              </li>
            ))}
            {lines.length > clockLinesShown ? (
              <li className="mute">and {plural(lines.length - clockLinesShown, 'more tab')}</li>
            ) : null}
          </ul>
        </>
      )}
    </div>
  );
}
