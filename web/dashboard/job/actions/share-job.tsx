import { useState, type MouseEvent } from 'react';
import { createPortal } from 'react-dom';
import type { Job } from '../../../client/api/types.ts';
import { PageLinkDialog } from '../../share/share-dialog.tsx';

/** The "Share this job" menu item. Its dialog is in a portal, so it outlives the menu. */
export function ShareJob({ job }: { job: Job }) {
  const [open, setOpen] = useState(false);
  const share = ({ currentTarget }: MouseEvent<HTMLButtonElement>) => {
    // The menu closes behind the dialog, so focus must return to the menu's button instead of this
    // item.
    currentTarget.closest('details')?.querySelector('summary')?.focus();
    setOpen(true);
  };
  return (
    <>
      <button type="button" className="menu-item" onClick={share}>
        Share this job
      </button>
      {open
        ? createPortal(
            <PageLinkDialog
              what="job"
              id={job.id}
              name={job.name}
              onClose={() => setOpen(false)}
            />,
            document.body,
          )
        : null}
    </>
  );
}
