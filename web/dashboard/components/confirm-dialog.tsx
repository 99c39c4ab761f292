// A confirmation dialog for actions that are irreversible or take the user elsewhere.
import type { FormEvent, ReactNode } from 'react';
import { useCommand } from '../shell/deps.ts';
import { Dialog } from './dialog.tsx';
import { ErrorMessage } from './form-fields.tsx';

/**
 * Escape and "Not now" call `onNo`. `yes` runs once at a time; if it rejects, the error is shown
 * and the dialog stays open.
 */
export function ConfirmDialog({
  title,
  action,
  no = 'Not now',
  yes,
  onNo,
  children,
}: {
  title: string;
  action: string;
  no?: string | undefined;
  yes: () => Promise<unknown>;
  onNo: () => void;
  children: ReactNode;
}) {
  const { run, busy, error } = useCommand();
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run(yes);
  };
  return (
    <Dialog title={title} onClose={onNo}>
      <form className="stack" onSubmit={submit} noValidate>
        {children}
        <ErrorMessage>{error}</ErrorMessage>
        <div className="actions">
          <button type="button" className="btn ghost" onClick={onNo}>
            {no}
          </button>
          <button type="submit" className="btn" disabled={busy}>
            {action}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
