// Dialogs that confirm switching to another network, which interrupts donating.
import { useState } from 'react';
import {
  networkTitleCharsMax,
  networkTitleOf,
  type SavedNetwork,
} from '../../kernel/lib/identity/invite-link.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { Field } from '../components/form-fields.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useInvite } from './use-invite.ts';
import { useComputeRequest, ComputeRequestNotice } from './compute-request.tsx';
import { networkSwitchMessages } from './messages.ts';

export function SwitchNetworkDialog({
  to,
  title,
  action,
  onNo,
  inUse = false,
}: {
  to: SavedNetwork | null;
  title: string;
  action: string;
  onNo: () => void;
  /** The invite asks to compute while the machine is used. */
  inUse?: boolean;
}) {
  const { profile } = useDeps();
  const computeRequest = useComputeRequest(inUse);
  return (
    <ConfirmDialog
      title={title}
      action={action}
      yes={async () => profile.moveTo(to, computeRequest.accepted())}
      onNo={onNo}
    >
      <SwitchConsequences to={to} />
      {computeRequest.question}
    </ConfirmDialog>
  );
}

function SwitchConsequences({ to }: { to: SavedNetwork | null }) {
  const { profile } = useDeps();
  const donating = useSnapshot((snapshot) => snapshot.resources?.value.donating ?? false);
  return (
    <ul className="confirm-words sm">
      {networkSwitchMessages(profile.network, to, donating).map((line) => (
        <li key={line}>{line}</li>
      ))}
    </ul>
  );
}

/** Handles a pending invite, on whichever page its link opened. */
export function InvitePrompt() {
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
  if (invite.kind === 'wish') return <ComputeRequestNotice />;
  const { network, known, inUse } = invite;
  return known ? (
    <SwitchNetworkDialog
      to={network}
      title={`Switch back to ${networkDisplayName(network)}, a private network?`}
      action="Switch"
      inUse={inUse}
      onNo={() => profile.invite.refuse()}
    />
  ) : (
    <JoinDialog key={network.network} network={network} inUse={inUse} />
  );
}

function JoinDialog({ network, inUse }: { network: SavedNetwork; inUse: boolean }) {
  const { profile } = useDeps();
  const computeRequest = useComputeRequest(inUse);
  const [name, setName] = useState(network.name);
  const named = { ...network, name: networkTitleOf(name) };
  return (
    <ConfirmDialog
      title="You are invited to a private network"
      action="Join"
      yes={async () => profile.moveTo(named, computeRequest.accepted())}
      onNo={() => profile.invite.refuse()}
    >
      <Field
        label="Network name"
        hint="The link suggests this name; only you see the one you choose. Anyone with the link can join the network, so join only if you know who sent it."
        value={name}
        maxLength={networkTitleCharsMax}
        onChange={(event) => setName(event.target.value)}
      />
      <SwitchConsequences to={named} />
      {computeRequest.question}
    </ConfirmDialog>
  );
}
