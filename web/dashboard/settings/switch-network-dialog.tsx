// Confirms switching to another network, which interrupts donating.
import type { SavedNetwork } from '../../lib/identity/invite-link.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { networkSwitchMessages } from './messages.ts';

export function SwitchNetworkDialog({
  to,
  title,
  action,
  onNo,
}: {
  to: SavedNetwork | null;
  title: string;
  action: string;
  onNo: () => void;
}) {
  const { profile } = useDeps();
  const donating = useSnapshot((snapshot) => snapshot.resources?.value.donating ?? false);
  const isKnown = to === null || profile.networks().some(({ network }) => network === to.network);
  return (
    <ConfirmDialog title={title} action={action} yes={() => profile.moveTo(to)} onNo={onNo}>
      <ul className="confirm-words sm">
        {networkSwitchMessages(profile.network, to, { donating, isKnown }).map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </ConfirmDialog>
  );
}
