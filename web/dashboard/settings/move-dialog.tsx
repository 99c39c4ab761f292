// Dialogs that confirm switching to another network, which interrupts donating.
import { useId, useState } from 'react';
import { networkTitleCharsMax, networkTitleOf, type KnownNetwork } from '../../kernel/lib/invite.ts';
import { Confirm } from '../pieces/confirm.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useInvite } from './source.ts';
import { useWish, WishNotice } from './wish.tsx';
import { movingWords, titleOf } from './wording.ts';

export function MoveDialog({
  to,
  title,
  action,
  onNo,
  inUse = false,
}: {
  to: KnownNetwork | null;
  title: string;
  action: string;
  onNo: () => void;
  /** The invite asks to compute while the machine is used. */
  inUse?: boolean;
}) {
  const { profile } = useDeps();
  const wish = useWish(inUse);
  return (
    <Confirm title={title} action={action} yes={async () => profile.moveTo(to, wish.accepted())} onNo={onNo}>
      <MovingWords to={to} />
      {wish.question}
    </Confirm>
  );
}

function MovingWords({ to }: { to: KnownNetwork | null }) {
  const { profile } = useDeps();
  const donating = useSnapshot((snapshot) => snapshot.resources?.value.donating ?? false);
  return (
    <ul className="confirm-words sm">
      {movingWords(profile.network, to, donating).map((words) => (
        <li key={words}>{words}</li>
      ))}
    </ul>
  );
}

/** Handles a pending invite, on whichever page its link opened. */
export function InviteQuestion() {
  const { profile } = useDeps();
  const invite = useInvite();
  if (invite === null) return null;
  if (invite.kind === 'damaged') {
    return (
      <Notice tone="coral">
        This invite link is incomplete: ask for it again, or copy all of it.{' '}
        <button type="button" className="link" onClick={() => profile.invite.refuse()}>
          Dismiss
        </button>
      </Notice>
    );
  }
  if (invite.kind === 'wish') return <WishNotice />;
  const { network, known, inUse } = invite;
  return known ? (
    <MoveDialog
      to={network}
      title={`Switch back to ${titleOf(network)}, a private network?`}
      action="Switch"
      inUse={inUse}
      onNo={() => profile.invite.refuse()}
    />
  ) : (
    <JoinDialog key={network.network} network={network} inUse={inUse} />
  );
}

function JoinDialog({ network, inUse }: { network: KnownNetwork; inUse: boolean }) {
  const { profile } = useDeps();
  const wish = useWish(inUse);
  const id = useId();
  const [name, setName] = useState(network.name);
  const named = { ...network, name: networkTitleOf(name) };
  return (
    <Confirm
      title="You are invited to a private network"
      action="Join"
      yes={async () => profile.moveTo(named, wish.accepted())}
      onNo={() => profile.invite.refuse()}
    >
      <div className="field">
        <label htmlFor={id}>Network name</label>
        <input
          id={id}
          type="text"
          value={name}
          maxLength={networkTitleCharsMax}
          autoComplete="off"
          aria-describedby={`${id}-hint`}
          onChange={(event) => setName(event.target.value)}
        />
        <span id={`${id}-hint`} className="hint">
          The link suggests this name; only you see the one you choose. Anyone with the link can join the network, so join only if you know
          who sent it.
        </span>
      </div>
      <MovingWords to={named} />
      {wish.question}
    </Confirm>
  );
}
