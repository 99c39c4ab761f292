// The dialog that adds a job, an app, its code or its owner to the deny list.
import { useState } from 'react';
import { nameOf } from '../../kernel/lib/names.ts';
import { deniedKinds, type DeniedKind, type DenyEntry } from '../../kernel/protocol/deny-list.ts';
import { denyListKind } from '../../kernel/protocol/operator-lists.ts';
import { Confirm } from '../pieces/confirm.tsx';
import { Field } from '../pieces/form-pieces.tsx';
import type { OperatorSession } from './source.ts';

/** A job or an app, with each id by which it can be denied. */
export type Suspect = Readonly<Record<DeniedKind | 'name', string>>;

export async function deny(session: OperatorSession, entry: DenyEntry): Promise<void> {
  if (entry.reason === '') throw new Error('A reason is required. It is shown to everyone affected.');
  await session.change(denyListKind, ({ entries }) => ({ entries: [...entries.filter(({ id }) => id !== entry.id), entry] }));
}

export const isDenied = (suspect: Suspect, entries: readonly DenyEntry[]): boolean => entries.some(({ what, id }) => suspect[what] === id);

export function DenyDialog({ session, suspect, onClose }: { session: OperatorSession; suspect: Suspect; onClose: () => void }) {
  const [what, setWhat] = useState<DeniedKind>('job');
  const [reason, setReason] = useState('');
  const words = { job: 'Only this one', code: 'Everything with the same code', identity: `Everything from ${nameOf(suspect.identity)}` };
  return (
    <Confirm
      title={`Deny “${suspect.name}”?`}
      action="Add to deny list"
      yes={() => deny(session, { what, id: suspect[what], reason: reason.trim() }).then(onClose)}
      onNo={onClose}
    >
      <p>Tabs stop running it and delete its data.</p>
      <fieldset className="whose">
        <legend className="h2">What to deny</legend>
        {deniedKinds.map((kind) => (
          <label key={kind} className="tick">
            <input type="radio" name="what" checked={kind === what} onChange={() => setWhat(kind)} /> {words[kind]}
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
    </Confirm>
  );
}
