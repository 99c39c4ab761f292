import { useId, useState } from 'react';
import {
  networkTitleCharsMax,
  networkTitleOf,
  type SavedNetwork,
} from '../../lib/identity/invite-link.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { LineForm } from '../components/line-form.tsx';
import { Pill } from '../components/widgets.tsx';
import { networkDisplayName } from '../formatting/network-names.ts';
import { InviteDialog } from '../share/share-dialog.tsx';
import { useDeps } from '../shell/deps.ts';
import { SwitchNetworkDialog } from './switch-network-dialog.tsx';

type PendingDialog =
  | {
      readonly what: 'move';
      readonly to: SavedNetwork | null;
      readonly title: string;
      readonly action: string;
    }
  | { readonly what: 'invite' | 'forget'; readonly network: SavedNetwork };

/** Lists this browser's networks, and lets the user create, switch, invite and forget. */
export function NetworksCard() {
  const { profile } = useDeps();
  const [networks, setNetworks] = useState(() => profile.networks());
  const [pending, setPending] = useState<PendingDialog | null>(null);
  const stop = () => setPending(null);
  const here = profile.network;
  const move = (to: SavedNetwork | null) =>
    setPending({
      what: 'move',
      to,
      title: `Switch to ${networkDisplayName(to)}?`,
      action: 'Switch',
    });
  return (
    <section className="card stack" aria-label="Networks">
      <h2>Networks</h2>
      <p className="sm">
        Only people with the invite link see a private network’s jobs, data and members. Whether and
        how much this browser donates is set separately for each network.
      </p>
      <ul className="rows" aria-label="Networks this browser knows">
        <Row network={null} here={here === null} onMove={() => move(null)} />
        {networks.map((network) => (
          <Row
            key={network.network}
            network={network}
            here={here?.network === network.network}
            onInvite={() => setPending({ what: 'invite', network })}
            onMove={() => move(network)}
            onForget={() => setPending({ what: 'forget', network })}
          />
        ))}
      </ul>
      {here === null ? null : (
        <p className="sm mute">
          Anyone with the invite link can join and invite others. To remove a member, create a new
          network, or ask the operator for a new link if the site made this one.{' '}
          <button
            type="button"
            className="link"
            onClick={() =>
              setPending({
                what: 'move',
                to: null,
                title: `Leave ${networkDisplayName(here)}?`,
                action: 'Leave',
              })
            }
          >
            Leave for the public network
          </button>
        </p>
      )}
      <CreateNetwork
        onMade={(to) =>
          setPending({
            what: 'move',
            to,
            title: `Create ${networkDisplayName(to)} and switch to it?`,
            action: 'Create and switch',
          })
        }
      />
      {pending?.what === 'move' ? (
        <SwitchNetworkDialog
          to={pending.to}
          title={pending.title}
          action={pending.action}
          onNo={stop}
        />
      ) : null}
      {pending?.what === 'invite' ? (
        <InviteDialog network={pending.network} onClose={stop} />
      ) : null}
      {pending?.what === 'forget' ? (
        <ConfirmDialog
          title={`Forget ${networkDisplayName(pending.network)}?`}
          action="Forget"
          yes={async () => {
            await profile.forget(pending.network);
            stop();
            setNetworks(profile.networks());
          }}
          onNo={stop}
        >
          <p className="sm">
            The network’s key and all its data in this browser are deleted. Without an invite link
            you cannot come back; if nobody else has the key, everything in the network is lost.
          </p>
        </ConfirmDialog>
      ) : null}
    </section>
  );
}

function Row({
  network,
  here,
  onInvite,
  onMove,
  onForget,
}: {
  network: SavedNetwork | null;
  here: boolean;
  onInvite?: () => void;
  onMove: () => void;
  onForget?: () => void;
}) {
  const id = useId();
  const title = network === null ? 'The public network' : networkDisplayName(network);
  return (
    <li className="between">
      <span id={id} className="network-title" aria-current={here ? 'true' : undefined}>
        <b>{title}</b> {here ? <Pill tone="tide">you are here</Pill> : null}
      </span>
      <span className="row-actions">
        {onInvite === undefined ? null : (
          <button
            type="button"
            className="btn ghost small"
            aria-describedby={id}
            onClick={onInvite}
          >
            Invite
          </button>
        )}
        {here ? null : (
          <button type="button" className="btn ghost small" aria-describedby={id} onClick={onMove}>
            Switch
          </button>
        )}
        {here || onForget === undefined ? null : (
          <button
            type="button"
            className="btn ghost small"
            aria-describedby={id}
            onClick={onForget}
          >
            Forget
          </button>
        )}
      </span>
    </li>
  );
}

function CreateNetwork({ onMade }: { onMade: (network: SavedNetwork) => void }) {
  const { profile } = useDeps();
  const [name, setName] = useState('');
  return (
    <LineForm
      label="Create a private network"
      placeholder="a class, a lab, a family"
      hint="Its name stays in this browser and in your invite links; the server learns neither it nor the key."
      maxLength={networkTitleCharsMax}
      value={name}
      onChange={setName}
      action="Create"
      isReady={networkTitleOf(name) !== ''}
      run={async () => onMade(await profile.make(name))}
    />
  );
}
