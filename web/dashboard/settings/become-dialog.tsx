// Confirms a change of identity, and says what becomes of the current one.
import type { ReactNode } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { useSnapshot } from '../shell/deps.ts';
import { identitySwitchMessages } from './messages.ts';

export function BecomeDialog({
  from,
  to,
  title = `Become ${nameOf(to)}?`,
  yes,
  onNo,
  children,
}: {
  from: string;
  to: string;
  title?: string;
  yes: () => Promise<void>;
  onNo: () => void;
  children?: ReactNode;
}) {
  const unfinished = useSnapshot(
    (snapshot) =>
      snapshot.jobs?.filter(
        ({ manifest, state }) =>
          manifest.submitter === from && ['queued', 'running', 'paused'].includes(state),
      ).length ?? 0,
  );
  return (
    <ConfirmDialog title={title} action={`Become ${nameOf(to)}`} yes={yes} onNo={onNo}>
      {children}
      <ul className="confirm-words sm">
        {identitySwitchMessages(from, to, unfinished).map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </ConfirmDialog>
  );
}
