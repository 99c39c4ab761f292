// The dialog that adds a job, an app, its code or its owner to the deny list.
import { useState } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import {
  deniedWorkKinds,
  type DeniedWorkKind,
  type DenyEntry,
} from '../../protocol/operator/deny-list.ts';
import { denyListKind } from '../../protocol/operator/signed-lists.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { Field } from '../components/form-fields.tsx';
import type { OperatorSession } from '../sources/operator-session.ts';

/** A job or an app, with each id by which it can be denied. */
export type DenyTarget = Readonly<Record<DeniedWorkKind | 'name', string>>;

export async function addDenyEntry(session: OperatorSession, entry: DenyEntry): Promise<void> {
  if (entry.reason === '')
    throw new Error('A reason is required. It is shown to everyone affected.');
  await session.change(denyListKind, ({ entries }) => ({
    entries: [...entries.filter(({ id }) => id !== entry.id), entry],
  }));
}

export const isDenied = (suspect: DenyTarget, entries: readonly DenyEntry[]): boolean =>
  entries.some(({ what, id }) => suspect[what === 'content' ? 'identity' : what] === id);

export function DenyDialog({
  session,
  suspect,
  onClose,
}: {
  session: OperatorSession;
  suspect: DenyTarget;
  onClose: () => void;
}) {
  const [what, setWhat] = useState<DeniedWorkKind>('job');
  const [reason, setReason] = useState('');
  const labels = {
    job: 'Only this one',
    code: 'Everything with the same code',
    identity: `Everything from ${nameOf(suspect.identity)}`,
  };
  return (
    <ConfirmDialog
      title={`Deny “${suspect.name}”?`}
      action="Add to deny list"
      yes={() =>
        addDenyEntry(session, { what, id: suspect[what], reason: reason.trim() }).then(onClose)
      }
      onNo={onClose}
    >
      <p>Tabs stop running it and delete its data.</p>
      <fieldset className="whose">
        <legend className="h2">What to deny</legend>
        {deniedWorkKinds.map((kind) => (
          <label key={kind} className="tick">
            <input
              type="radio"
              name="what"
              checked={kind === what}
              onChange={() => setWhat(kind)}
            />{' '}
            {labels[kind]}
          </label>
        ))}
      </fieldset>
      <Field
        label="Reason"
        hint="Everybody can read it."
        maxLength={200}
        value={reason}
        onChange={({ target }) => setReason(target.value)}
      />
    </ConfirmDialog>
  );
}
