import { useState } from 'react';
import { networkTitleOf } from '../../lib/identity/invite-link.ts';
import { teamTitleCharsMax, type Team } from '../../lib/identity/team-link-and-mark.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { Field } from '../components/form-fields.tsx';
import { useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useTeam } from './use-team.ts';
import { teamJoinMessages } from './team-messages.ts';

/** Handles a pending team invite, on whichever page its link opened. */
export function TeamInvitePrompt() {
  const { team: source } = useDeps();
  const { invite, team } = useTeam();
  if (invite === null) return null;
  if (invite.kind === 'damaged')
    return (
      <Notice tone="coral">
        This team link is incomplete: ask for it again, or copy all of it.{' '}
        <button type="button" className="link" onClick={() => source.refuse()}>
          Dismiss
        </button>
      </Notice>
    );
  return <JoinTeam key={invite.team.key} invited={invite.team} here={invite.here} before={team} />;
}

function JoinTeam({
  invited,
  here,
  before,
}: {
  invited: Team;
  here: boolean;
  before: Team | null;
}) {
  const { team: source } = useDeps();
  const [name, setName] = useState(invited.name);
  return (
    <ConfirmDialog
      title="You are invited to donate as a team"
      action="Join the team"
      yes={async () => source.join({ ...invited, name: networkTitleOf(name) })}
      onNo={() => source.refuse()}
    >
      <Field
        label="Team name"
        value={name}
        maxLength={teamTitleCharsMax}
        onChange={(event) => setName(event.target.value)}
      />
      <ul className="confirm-words sm">
        {teamJoinMessages({ here, before }).map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </ConfirmDialog>
  );
}
