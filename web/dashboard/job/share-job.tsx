import { useState, type MouseEvent } from 'react';
import { createPortal } from 'react-dom';
import type { Job } from '../../sdk/types.ts';
import { PageLinkDialog } from '../share/share-dialog.tsx';

/** In the menu of a job's page; what it opens outlasts the menu. */
export function ShareJob({ job }: { job: Job }) {
  const [open, setOpen] = useState(false);
  const share = ({ currentTarget }: MouseEvent<HTMLButtonElement>) => {
    // The menu closes behind the dialog: what opened it gets the focus back, not what is in it.
    currentTarget.closest('details')?.querySelector('summary')?.focus();
    setOpen(true);
  };
  return (
    <>
      <button type="button" className="menu-item" onClick={share}>
        Share this job
      </button>
      {open ? createPortal(<PageLinkDialog what="job" id={job.id} name={job.name} onClose={() => setOpen(false)} />, document.body) : null}
    </>
  );
}
