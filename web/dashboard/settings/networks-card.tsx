import { useId, useState } from 'react';
import { networkTitleCharsMax, networkTitleOf, type KnownNetwork } from '../../kernel/lib/invite.ts';
import { Confirm } from '../pieces/confirm.tsx';
import { MakeForm } from '../pieces/make-form.tsx';
import { Pill } from '../pieces/pieces.tsx';
import { InviteDialog } from '../share/share-dialog.tsx';
import { useDeps } from '../shell/deps.ts';
import { MoveDialog } from './move-dialog.tsx';
import { titleOf } from './wording.ts';

type Asked =
  | { readonly what: 'move'; readonly to: KnownNetwork | null; readonly title: string; readonly action: string }
  | { readonly what: 'invite' | 'forget'; readonly network: KnownNetwork };

/** Lists this browser's networks, and lets the user create, switch, invite and forget. */
export function NetworksCard() {
  const { profile } = useDeps();
  const [networks, setNetworks] = useState(() => profile.networks());
  const [asked, setAsked] = useState<Asked | null>(null);
  const stop = () => setAsked(null);
  const here = profile.network;
  const move = (to: KnownNetwork | null) => setAsked({ what: 'move', to, title: `Switch to ${titleOf(to)}?`, action: 'Switch' });
  return (
    <section className="card stack" aria-label="Networks">
      <h2>Networks</h2>
      <p className="sm">
        Only people with the invite link see a private network’s jobs, data and members. Whether and how much this browser donates is set
        separately for each network.
      </p>
      <ul className="rows" aria-label="Networks this browser knows">
        <Row network={null} here={here === null} onMove={() => move(null)} />
        {networks.map((network) => (
          <Row
            key={network.network}
            network={network}
            here={here?.network === network.network}
            onInvite={() => setAsked({ what: 'invite', network })}
            onMove={() => move(network)}
            onForget={() => setAsked({ what: 'forget', network })}
          />
        ))}
      </ul>
      {here === null ? null : (
        <p className="sm mute">
          Anyone with the invite link can join and invite others. Members cannot be removed: create a new network and send new invites
          instead.{' '}
          <button
            type="button"
            className="link"
            onClick={() => setAsked({ what: 'move', to: null, title: `Leave ${titleOf(here)}?`, action: 'Leave' })}
          >
            Leave for the public network
          </button>
        </p>
      )}
      <MakeNetwork
        onMade={(to) => setAsked({ what: 'move', to, title: `Create ${titleOf(to)} and switch to it?`, action: 'Create and switch' })}
      />
      {asked?.what === 'move' ? <MoveDialog to={asked.to} title={asked.title} action={asked.action} onNo={stop} /> : null}
      {asked?.what === 'invite' ? <InviteDialog network={asked.network} onClose={stop} /> : null}
      {asked?.what === 'forget' ? (
        <Confirm
          title={`Forget ${titleOf(asked.network)}?`}
          action="Forget"
          yes={async () => {
            await profile.forget(asked.network);
            stop();
            setNetworks(profile.networks());
          }}
          onNo={stop}
        >
          <p className="sm">
            The network’s key and all its data in this browser are deleted. Without an invite link you cannot come back; if nobody else has
            the key, everything in the network is lost.
          </p>
        </Confirm>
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
  network: KnownNetwork | null;
  here: boolean;
  onInvite?: () => void;
  onMove: () => void;
  onForget?: () => void;
}) {
  const id = useId();
  const title = network === null ? 'The public network' : titleOf(network);
  return (
    <li className="between">
      <span id={id} className="network-title" aria-current={here ? 'true' : undefined}>
        <b>{title}</b> {here ? <Pill tone="tide">you are here</Pill> : null}
      </span>
      <span className="row-actions">
        {onInvite === undefined ? null : (
          <button type="button" className="btn ghost small" aria-describedby={id} onClick={onInvite}>
            Invite
          </button>
        )}
        {here ? null : (
          <button type="button" className="btn ghost small" aria-describedby={id} onClick={onMove}>
            Switch
          </button>
        )}
        {here || onForget === undefined ? null : (
          <button type="button" className="btn ghost small" aria-describedby={id} onClick={onForget}>
            Forget
          </button>
        )}
      </span>
    </li>
  );
}

function MakeNetwork({ onMade }: { onMade: (network: KnownNetwork) => void }) {
  const { profile } = useDeps();
  return (
    <MakeForm
      label="Create a private network"
      placeholder="a class, a lab, a family"
      hint="Its name stays in this browser and in your invite links; the server learns neither it nor the key."
      maxLength={networkTitleCharsMax}
      isName={(name) => networkTitleOf(name) !== ''}
      make={async (name) => onMade(await profile.make(name))}
    />
  );
}
