// A confirmation dialog for actions that are irreversible or take the user elsewhere.
import { useId, useLayoutEffect, useRef, type FormEvent, type ReactNode } from 'react';
import { useCommand } from '../shell/deps.ts';

/**
 * Modal, and open while mounted. Escape and "Not now" call `onNo`. `yes` runs once at a time; if it
 * rejects, the error is shown and the dialog stays open.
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
  no?: string;
  yes: () => Promise<unknown>;
  onNo: () => void;
  children: ReactNode;
}) {
  const ref = useRef<HTMLDialogElement>(null);
  const id = useId();
  const { run, busy, error } = useCommand();
  // Close before unmounting, so that the browser restores the previous focus.
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run(yes);
  };
  return (
    <dialog
      ref={ref}
      className="card confirm"
      aria-labelledby={id}
      onCancel={(event) => {
        // React controls visibility, so the browser must not close the dialog itself.
        event.preventDefault();
        onNo();
      }}
    >
      <form className="stack" onSubmit={submit} noValidate>
        <p id={id} className="confirm-title">
          {title}
        </p>
        {children}
        {error === '' ? null : (
          <p className="sm wrong" role="alert">
            {error}
          </p>
        )}
        <div className="actions">
          <button type="button" className="btn ghost" onClick={onNo}>
            {no}
          </button>
          <button type="submit" className="btn" disabled={busy}>
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}
