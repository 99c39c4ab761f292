import { useCallback, useState } from 'react';
import { nameOf } from '../../kernel/lib/names.ts';
import { teamTitleCharsMax, type Team } from '../../kernel/lib/team.ts';
import { usePolled } from '../data/use-polled.ts';
import { MakeForm } from '../pieces/make-form.tsx';
import { Skeleton } from '../pieces/pieces.tsx';
import { TableHead } from '../pieces/table-head.tsx';
import { ShareDialog } from '../share/share-dialog.tsx';
import { useCommand, useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { count, plural } from '../view/format.ts';
import { useTeam } from './team-source.ts';
import { teamSum } from './team-sums.ts';
import { titleOfTeam } from './team-words.ts';

const membersShown = 12;

/** The team's members and joint contribution, with controls to create, invite and leave. */
export function TeamCard({ self }: { self: string }) {
  const { team: source } = useDeps();
  const { team, left } = useTeam();
  const { run, problem } = useCommand();
  const [inviting, setInviting] = useState(false);
  return (
    <section className="card stack" aria-label="Team">
      {team === null ? (
        <>
          <h2>Donate as a team</h2>
          {left === null ? null : (
            <Notice tone="tide">
              You left {titleOfTeam(left)}: from now on you donate in your own name.{' '}
              <button type="button" className="link" onClick={() => run(async () => source.join(left))}>
                Undo
              </button>
            </Notice>
          )}
          <p className="sm">
            A team is a link. Anyone who opens it can donate in the team’s name and see the team’s total. Your donations still count as
            yours, and you can leave whenever you like.
          </p>
          <MakeTeam />
        </>
      ) : (
        <>
          <div className="between">
            <h2>Your team: {titleOfTeam(team)}</h2>
            <span className="row-actions">
              <button type="button" className="btn ghost small" onClick={() => setInviting(true)}>
                Invite
              </button>
              <button type="button" className="btn ghost small" onClick={() => run(async () => source.leave())}>
                Leave team
              </button>
            </span>
          </div>
          <Together key={team.key} team={team} self={self} />
          {inviting ? (
            <ShareDialog
              title={`Invite to ${titleOfTeam(team)}`}
              link={source.linkOf(team)}
              copy="Copy team link"
              onClose={() => setInviting(false)}
            />
          ) : null}
        </>
      )}
      {problem === '' ? null : <Notice tone="coral">{problem}</Notice>}
    </section>
  );
}

function MakeTeam() {
  const { team: source } = useDeps();
  return (
    <MakeForm
      label="Create a team"
      placeholder="an office, a school, two friends"
      hint="Its name stays in this browser and in the link. Strangers see neither the team nor who is in it."
      maxLength={teamTitleCharsMax}
      isName={(name) => name.trim() !== ''}
      make={(name) => source.make(name)}
    />
  );
}

function Together({ team, self }: { team: Team; self: string }) {
  const { team: source } = useDeps();
  const ask = useCallback(() => source.gifts(team), [source, team]);
  const { value: gifts, problem } = usePolled(ask, 5_000);
  const [all, setAll] = useState(false);
  if (problem !== '') return <Notice tone="dusk">{problem}</Notice>;
  if (gifts === null) return <Skeleton lines={4} />;
  const { members, items, parts, jobs } = teamSum(gifts, self);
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
                  {nameOf(member.identity)} {member.identity === self ? <span className="mute">(you)</span> : null}
                </td>
                <td className="num">{count(member.items)}</td>
                <td className="num">{count(member.parts)}</td>
                <td className="num">{count(member.jobs)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        {members.length > membersShown ? (
          <button type="button" className="link sm" aria-expanded={all} onClick={() => setAll(!all)}>
            {all ? 'Show fewer' : `Show ${count(members.length - membersShown)} more`}
          </button>
        ) : null}
      </div>
      <p className="mute sm">
        Counted from the signed results of the jobs that this network still stores. Time is not shown, because the time that another machine
        reports cannot be verified.
      </p>
    </>
  );
}
