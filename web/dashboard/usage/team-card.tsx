import { useCallback, useState } from 'react';
import { teamTitleCharsMax, type Team } from '../../lib/identity/team-link-and-mark.ts';
import { usePolled } from '../shell/use-polled.ts';
import { PeerName, Skeleton } from '../components/widgets.tsx';
import { TableHead } from '../components/table-head.tsx';
import { ShareDialog } from '../share/share-dialog.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { count, plural } from '../../data/text/format.ts';
import { LineForm } from '../components/line-form.tsx';
import { useTeam } from './use-team.ts';
import { teamTotalOf } from './team-totals.ts';
import { teamDisplayName } from './team-messages.ts';

const membersShown = 12;

/** The team's members and joint contribution, with controls to create, invite and leave. */
export function TeamCard({ self }: { self: string }) {
  const { team: source } = useDeps();
  const { team, left } = useTeam();
  const { run, error } = useCommand();
  const [inviting, setInviting] = useState(false);
  return (
    <section className="card stack" aria-label="Team">
      {team === null ? (
        <>
          <h2>Donate as a team</h2>
          {left === null ? null : (
            <Notice tone="tide">
              You left {teamDisplayName(left)}: from now on you donate in your own name.{' '}
              <button
                type="button"
                className="link"
                onClick={() => run(async () => source.join(left))}
              >
                Undo
              </button>
            </Notice>
          )}
          <p className="sm">
            A team is a link. Anyone who opens it can donate in the team’s name and see the team’s
            total. Your donations still count as yours, and you can leave whenever you like.
          </p>
          <CreateTeam />
        </>
      ) : (
        <>
          <div className="between">
            <h2>Your team: {teamDisplayName(team)}</h2>
            <span className="row-actions">
              <button type="button" className="btn ghost small" onClick={() => setInviting(true)}>
                Invite
              </button>
              <button
                type="button"
                className="btn ghost small"
                onClick={() => run(async () => source.leave())}
              >
                Leave team
              </button>
            </span>
          </div>
          <TeamTotals key={team.key} team={team} self={self} />
          {inviting ? (
            <ShareDialog
              title={`Invite to ${teamDisplayName(team)}`}
              link={source.linkOf(team)}
              copy="Copy team link"
              onClose={() => setInviting(false)}
            />
          ) : null}
        </>
      )}
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </section>
  );
}

function CreateTeam() {
  const { team: source } = useDeps();
  const [name, setName] = useState('');
  return (
    <LineForm
      label="Create a team"
      placeholder="such as a school"
      hint="Its name stays in this browser and in the link. Strangers see neither the team nor who is in it."
      maxLength={teamTitleCharsMax}
      value={name}
      onChange={setName}
      action="Create"
      isReady={name.trim() !== ''}
      run={() => source.make(name)}
    />
  );
}

function TeamTotals({ team, self }: { team: Team; self: string }) {
  const { team: source } = useDeps();
  const load = useCallback(() => source.contributions(team), [source, team]);
  const { value: contributions, error } = usePolled(load, 5_000);
  const [all, setAll] = useState(false);
  if (error !== '') return <Notice tone="dusk">{error}</Notice>;
  if (contributions === null) return <Skeleton lines={4} />;
  const { members, items, parts, jobs } = teamTotalOf(contributions, self);
  return (
    <>
      <p>
        {items === 0
          ? 'This team has not donated yet. Members appear here after their first part.'
          : `Together you contributed ${plural(items, 'item')} in ${plural(parts, 'part')} to ${plural(jobs, 'job')}.`}
      </p>
      <div className="scroll">
        <table className="compact">
          <TableHead columns={['Member', ['Items', 'num'], ['Parts', 'num'], ['Jobs', 'num']]} />
          <tbody>
            {(all ? members : members.slice(0, membersShown)).map((member) => (
              <tr key={member.identity}>
                <td>
                  <PeerName identity={member.identity} self={self} />
                </td>
                <td className="num">{count(member.items)}</td>
                <td className="num">{count(member.parts)}</td>
                <td className="num">{count(member.jobs)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        {members.length > membersShown ? (
          <button
            type="button"
            className="link sm"
            aria-expanded={all}
            onClick={() => setAll(!all)}
          >
            {all ? 'Show fewer' : `Show ${count(members.length - membersShown)} more`}
          </button>
        ) : null}
      </div>
      <p className="mute sm">
        Counted from the signed results of the jobs that this network still stores. Time is not
        shown, because the time that another machine reports cannot be verified.
      </p>
    </>
  );
}
