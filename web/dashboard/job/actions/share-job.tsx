import { useState, type MouseEvent, type ReactNode } from 'react';
import { createPortal } from 'react-dom';
import type { Job } from '../../../client/api/types.ts';
import { ProgressDialog } from '../../share/progress-dialog.tsx';
import { PageLinkDialog } from '../../share/share-dialog.tsx';

/** The menu items that share a job. */
export const ShareJob = ({ job: { id, name } }: { job: Job }) => (
  <>
    <DialogItem
      label="Share this job"
      dialog={(close) => <PageLinkDialog what="job" id={id} name={name} onClose={close} />}
    />
    <DialogItem
      label="Show on your website"
      dialog={(close) => <ProgressDialog id={id} name={name} onClose={close} />}
    />
  </>
);

/** Its dialog is in a portal, so it outlives the menu. */
function DialogItem({
  label,
  dialog,
}: {
  label: string;
  dialog: (close: () => void) => ReactNode;
}) {
  const [open, setOpen] = useState(false);
  const show = ({ currentTarget }: MouseEvent<HTMLButtonElement>) => {
    // The menu closes behind the dialog, so focus must return to the menu's button instead of this
    // item.
    currentTarget.closest('details')?.querySelector('summary')?.focus();
    setOpen(true);
  };
  return (
    <>
      <button type="button" className="menu-item" onClick={show}>
        {label}
      </button>
      {open
        ? createPortal(
            dialog(() => setOpen(false)),
            document.body,
          )
        : null}
    </>
  );
}
