// Asks before this browser takes the identity and the network in a link of `lull open`.
import { useCallback, useSyncExternalStore } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import { useLoaded } from '../shell/use-loaded.ts';
import type { ControlRequest } from '../sources/profile-source.ts';
import { BecomeDialog } from './become-dialog.tsx';
import { SwitchNetworkDialog } from './switch-network-dialog.tsx';

export function ControlPrompt() {
  const { control } = useDeps().profile;
  const request = useSyncExternalStore(control.subscribe, control.state);
  if (request === null) return null;
  if (request !== 'damaged') return <ControlDialog request={request} />;
  return (
    <Notice tone="coral">
      This link is incomplete: copy all that <code>lull open</code> has printed.{' '}
      <button type="button" className="link" onClick={control.dismiss}>
        Dismiss
      </button>
    </Notice>
  );
}

function ControlDialog({ request: { seed, network } }: { request: ControlRequest }) {
  const { profile } = useDeps();
  const { value, error } = useLoaded(
    useCallback(() => Promise.all([profile.identity(), profile.identityOf(seed)]), [profile, seed]),
  );
  if (error !== '') return <Notice tone="coral">{error}</Notice>;
  if (value === null) return null;
  const [{ identity: from }, to] = value;
  const moveTo = network?.network === profile.network?.network ? undefined : network;
  if (from === to)
    return moveTo === undefined ? null : (
      <SwitchNetworkDialog
        to={moveTo}
        title={`Switch to ${networkDisplayName(moveTo)}, where your scripts run?`}
        action="Switch"
        onNo={profile.control.dismiss}
      />
    );
  return (
    <BecomeDialog
      from={from}
      to={to}
      title="Control your scripts’ jobs here?"
      yes={() => profile.bringIn(seed, moveTo)}
      onNo={profile.control.dismiss}
    >
      <p>
        This browser takes your terminal’s identity, {nameOf(to)}
        {moveTo &&
          `, and moves from ${networkDisplayName(profile.network)} to ${networkDisplayName(moveTo)}`}
        . Continue only if you ran <code>lull open</code> yourself: whoever made this link could act
        as you.
      </p>
    </BecomeDialog>
  );
}
