// Who has helped with a job, and the visitor's own part of it.
import { useCallback } from 'react';
import type { Job, Overview } from '../../client/api/types.ts';
import type { Team } from '../../lib/identity/team-link-and-mark.ts';
import { totalCount } from '../../protocol/jobs/item-counts.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { quorumOf, type JobManifest } from '../../protocol/jobs/job-manifest.ts';
import { count, percent, plural } from '../../data/text/format.ts';
import { TableHead } from '../components/table-head.tsx';
import { PeerName, Skeleton } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { usePolled } from '../shell/use-polled.ts';
import { teamDisplayName } from '../usage/team-messages.ts';
import { useTeam } from '../usage/use-team.ts';

const rowsMax = 10;
const teamPollMs = 10_000;

const partOf = (job: Job, items: number) =>
  `${plural(items, 'item')}, ${percent(items / totalCount(job.progress))} of the job`;

export function HelpersCard({
  job,
  manifest,
  overview,
  self,
}: {
  job: Job;
  manifest: JobManifest | undefined;
  /** null while the job's history is loading. */
  overview: Overview | null;
  self: string | undefined;
}) {
  const { team } = useTeam();
  const isVoted = manifest !== undefined && quorumOf(manifest) > 1;
  return (
    <section className="card stack" aria-label="Who has helped">
      <h2>Who has helped</h2>
      {overview === null || (overview.contributors.length === 0 && job.progress.committed > 0) ? (
        <Skeleton lines={3} />
      ) : (
        <People job={job} overview={overview} self={self} isVoted={isVoted} />
      )}
      {team === null ? (
        <p className="mute sm">
          A team’s part shows only to its members. <Link to="/usage">Start a team</Link>
        </p>
      ) : (
        <TeamPart key={team.key} job={job} team={team} />
      )}
    </section>
  );
}

function People({
  job,
  overview: { contributors, unattributed },
  self,
  isVoted,
}: {
  job: Job;
  overview: Overview;
  self: string | undefined;
  /** Several donors compute an item, and the ledger credits only one of them. */
  isVoted: boolean;
}) {
  const ownNames = useSnapshot((snapshot) => snapshot.ownNames);
  if (contributors.length === 0)
    return <p className="mute">Nobody has finished an item{hasEnded(job) ? '' : ' yet'}.</p>;
  const own = contributors.find(({ identity }) => identity === self);
  const rows = contributors
    .map((contributor, index) => ({ ...contributor, rank: index + 1 }))
    .filter(({ identity, rank }) => rank <= rowsMax || identity === self);
  const notes = [
    isVoted && 'Donors check each other’s results, and each item counts for only one of them.',
    rows.some(({ identity }) => ownNames[identity] !== undefined) &&
      'Donors choose the names in quotation marks themselves.',
    unattributed !== undefined &&
      `The donors of ${plural(unattributed, 'item')} are not known here, so these figures are too low.`,
  ].filter(Boolean);
  return (
    <>
      <p>
        {plural(contributors.length, 'donor')}.{' '}
        {own === undefined ? null : (
          <b>
            {isVoted ? 'You are credited with' : 'You computed'} {partOf(job, own.items)}.
          </b>
        )}
      </p>
      <div className="scroll">
        <table className="compact">
          <TableHead columns={['Donor', ['Items', 'num'], ['Share', 'num']]} />
          <tbody>
            {rows.map(({ identity, items, rank }) => (
              <tr key={identity}>
                <td className="nowrap">
                  <span className="mute">{count(rank)}.</span>{' '}
                  <PeerName identity={identity} self={self} />
                </td>
                <td className="num">{count(items)}</td>
                <td className="num">{percent(items / totalCount(job.progress))}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {notes.length === 0 ? null : <p className="mute sm">{notes.join(' ')}</p>}
    </>
  );
}

/** Only a team's link reveals its members, so a visitor can see no team but their own. */
function TeamPart({ job, team }: { job: Job; team: Team }) {
  const { team: source } = useDeps();
  const load = useCallback(() => source.contributions(team), [source, team]);
  const { value, error } = usePolled(load, teamPollMs);
  if (value === null)
    return error === '' ? <Skeleton lines={1} /> : <p className="wrong">{error}</p>;
  const items = value.reduce((sum, each) => sum + (each.job === job.id ? each.items : 0), 0);
  return (
    <p>
      Your team, {teamDisplayName(team)}, computed {partOf(job, items)}.{' '}
      <span className="mute sm">Other teams show only to their members.</span>
    </p>
  );
}
