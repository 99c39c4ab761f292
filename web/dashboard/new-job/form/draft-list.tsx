import { useState } from 'react';
import { plural } from '../../../data/text/format.ts';
import { ConfirmDialog } from '../../components/confirm-dialog.tsx';
import { formatDateTime } from '../../formatting/date-time.ts';
import { Notice } from '../../shell/shell.tsx';
import { draftStore, type DraftState } from '../draft/draft-store.ts';
import type { DraftHead } from '../draft/storage/draft-database.ts';

const titleOf = ({ name }: DraftHead) => name.trim() || 'Untitled';

/** Shows the drafts side by side, and says if the shown one is not safe. */
export function DraftList({
  state: { head, list, elsewhere, problem, isCopy, isCopyingFiles, isOpening },
  onSwitch,
}: {
  state: DraftState;
  /** Runs a command that puts another draft into the form. */
  onSwitch: (command: () => unknown) => Promise<void>;
}) {
  const [isDeleting, setDeleting] = useState(false);
  const [now] = useState(Date.now);
  const statusOf = (each: DraftHead) => {
    if (!each.hasWork) return 'not edited';
    if (each === head && problem !== '') return 'not saved';
    return each === head && isCopyingFiles ? 'saving files …' : formatDateTime(each.editedAt, now);
  };
  const hasNoWork = !head.hasWork || isOpening;
  return (
    <section className="drafts" aria-label="Drafts">
      <div className="drafts-row">
        <ul>
          {list.map((each) => (
            <li key={each.id}>
              <button
                type="button"
                className="draft"
                aria-current={each === head}
                title={titleOf(each)}
                onClick={() => void onSwitch(() => draftStore.switchTo(each.id))}
              >
                <b>{titleOf(each)}</b> <span>{statusOf(each)}</span>
              </button>
            </li>
          ))}
        </ul>
        <div className="actions">
          <button
            type="button"
            className="btn ghost small"
            onClick={() => void onSwitch(() => draftStore.showBlank())}
          >
            New draft
          </button>
          <button
            type="button"
            className="btn ghost small"
            disabled={hasNoWork}
            onClick={() => setDeleting(true)}
          >
            Delete draft
          </button>
        </div>
      </div>
      {elsewhere === 0 ? null : (
        <p className="sm mute">
          {plural(elsewhere, 'more draft')} can be opened only in the private network where{' '}
          {elsewhere === 1 ? 'it was' : 'they were'} written.
        </p>
      )}
      <div aria-live="polite">
        {problem === '' || hasNoWork ? null : <Notice tone="dusk">{problem}</Notice>}
        {isCopy ? (
          <Notice tone="tide">
            Another tab has changed this draft too, so your version is now a draft of its own.
          </Notice>
        ) : null}
      </div>
      {isDeleting ? (
        <ConfirmDialog
          title={`Delete ${titleOf(head)}?`}
          action="Delete"
          yes={async () => {
            await onSwitch(() => draftStore.deleteShown());
            setDeleting(false);
          }}
          onNo={() => setDeleting(false)}
        >
          <p className="sm">
            The draft and its copies of your files are deleted from this browser. This cannot be
            undone.
          </p>
        </ConfirmDialog>
      ) : null}
    </section>
  );
}
