import { useEffect, useState } from 'react';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import type { Neighbour } from '../../protocol/contracts/groups.ts';
import type { ClockRelationOfJob, JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { useDisplayStatus } from '../components/use-display-status.ts';
import { usePager } from '../components/pager.tsx';
import { JobStateBadge, Pill } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { joinedMembers, recordConcurrency } from '../snapshot-store.ts';
import { TableHead } from '../components/table-head.tsx';
import { ClockTable } from './clock-table.tsx';
import { jobLabel, JobLink } from './job-link.tsx';
import {
  formatEventCounts,
  toneOfRelation,
  withRelations,
  type LedgerRelations,
} from './neighbour-messages.ts';

const pageRows = 5;

/**
 * Any member may replicate a job, so all are watched, but only while this is shown. They remember
 * concurrent clocks, so the history catches up on those.
 */
function useRelations(): readonly ClockRelationOfJob[] {
  const { network, snapshots } = useDeps();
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
      network.watchRelations(peer, (reported) => {
        recordConcurrency(snapshots, reported);
        setRelations((before) => withRelations(before, reported));
      }),
    );
    return () => {
      for (const cancel of cancels) cancel();
    };
  }, [network, snapshots, key]);
  return [...relations.values()];
}

interface LedgersCardProps {
  readonly group: string;
  /** One tab of each machine, this one's first. */
  readonly members: readonly Member[];
  readonly neighbours: readonly Neighbour[];
}

/** Reachability is monitored only for neighbours. */
const isCutOff = (id: string, neighbours: readonly Neighbour[]) =>
  neighbours.some(({ group, up }) => group === id && !up);

/** The jobs whose ledgers this tab holds, and how the copies compare within and between groups. */
export function LedgersCard({ group, members, neighbours }: LedgersCardProps) {
  const jobs = (useSnapshot((snapshot) => snapshot.jobs) ?? []).filter(({ partial }) => !partial);
  const relations = useRelations()
    .filter((relation) => relation.group !== group)
    .toSorted((a, b) => a.group.localeCompare(b.group));
  const relationsOf = ({ id }: JobSummary) => relations.filter(({ job }) => job === id);
  const [selected, select] = useState<string | null>(null);
  const { first, end, pager } = usePager(jobs.length, pageRows);
  const statusOf = useDisplayStatus(jobs.slice(first, end));
  if (jobs.length === 0) return null;
  const chosen = jobs.find(({ id }) => id === selected);
  const hasNeighbours = neighbours.length > 0;
  return (
    <section className="card stack" aria-label="Ledgers">
      <h2>Ledgers and their vector clocks</h2>
      <div className="scroll">
        <table>
          <TableHead
            columns={[
              'Job',
              ['State here', hasNeighbours ? 'wide' : ''],
              ['Home', 'wide'],
              ...(hasNeighbours ? ['Compared with other groups'] : []),
            ]}
          />
          <tbody>
            {jobs.slice(first, end).map((job) => (
              <tr key={job.id} className={job.id === selected ? 'chosen' : undefined}>
                <td>
                  <button
                    type="button"
                    className="link"
                    aria-pressed={job.id === selected}
                    onClick={() => select(job.id === selected ? null : job.id)}
                  >
                    {jobLabel(job.id, job.manifest.name)}
                  </button>
                </td>
                <td className={hasNeighbours ? 'wide' : undefined}>
                  <JobStateBadge shown={statusOf(job)} />
                </td>
                <td className="wide">{job.home === group ? 'here' : groupNameOf(job.home)}</td>
                {hasNeighbours ? (
                  <td>
                    {relationsOf(job).map((relation) => (
                      <RelationLine
                        key={relation.group}
                        relation={relation}
                        up={!isCutOff(relation.group, neighbours)}
                      />
                    ))}
                  </td>
                ) : null}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {pager}
      {chosen === undefined ? null : (
        <div
          className="stack job-clock"
          role="group"
          aria-label={`Clocks of ${jobLabel(chosen.id, chosen.manifest.name)}`}
        >
          <h3>
            Vector clocks of <JobLink job={chosen.id} />
          </h3>
          <ClockTable key={chosen.id} job={chosen.id} members={members} />
        </div>
      )}
    </section>
  );
}

function RelationLine({ relation, up }: { relation: ClockRelationOfJob; up: boolean }) {
  return (
    <div title={relation.words}>
      {groupNameOf(relation.group)}{' '}
      <Pill tone={toneOfRelation[relation.relation]}>{relation.relation}</Pill>{' '}
      <span className="mute sm">{up ? formatEventCounts(relation) : 'at last contact'}</span>
    </div>
  );
}
