// Buttons for final actions, which ask before they act.
import { useState, type ButtonHTMLAttributes, type ReactNode } from 'react';
import { ConfirmDialog } from './confirm-dialog.tsx';

interface Confirmation {
  readonly question: string;
  /** What is lost. */
  readonly consequence: ReactNode;
  /** The label of the dialog's button that agrees. */
  readonly action: string;
  readonly no?: string;
  /** The dialog closes when this resolves, and shows the error if it rejects. */
  readonly yes: () => Promise<unknown>;
}

export function ConfirmButton({
  question,
  consequence,
  yes,
  action,
  no,
  ...button
}: Confirmation & Omit<ButtonHTMLAttributes<HTMLButtonElement>, 'onClick'>) {
  const [isAsking, setAsking] = useState(false);
  const close = () => setAsking(false);
  return (
    <>
      <button
        type="button"
        className="btn ghost small"
        {...button}
        onClick={() => setAsking(true)}
      />
      {isAsking ? (
        <ConfirmDialog
          title={question}
          action={action}
          no={no}
          yes={() => yes().then(close)}
          onNo={close}
        >
          <p>{consequence}</p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}

/** An `ActionRow` whose button, labelled `verb`, asks first. */
export const ConfirmRow = ({
  verb,
  name,
  children,
  ...confirmation
}: Confirmation & { verb: string; name?: string; children: ReactNode }) => (
  <li>
    <span className="file-name">{children}</span>
    <ConfirmButton aria-label={name && `${verb} ${name}`} {...confirmation}>
      {verb}
    </ConfirmButton>
  </li>
);
