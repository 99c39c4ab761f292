import { ChooseFiles, type PickedFile } from '../../components/choose-files.tsx';
import { save } from '../../downloads/save-blob.ts';
import { fileNameOf } from '../../downloads/serialize-results.ts';
import { activeFilesOf, type Draft } from '../draft/draft.ts';
import { draftToFragment, draftToText, linkCharactersMax } from '../draft/draft-serialization.ts';
import { localFilesOf } from '../draft/input-draft.ts';
import type { FormMessage } from './use-draft-editing.ts';

/** Buttons that open files into the form, and export the form as a file or a link. */
export function DraftActions({
  draft,
  onFiles,
  onMessage,
}: {
  draft: Draft;
  onFiles: (files: readonly PickedFile[]) => void;
  onMessage: (message: FormMessage) => void;
}) {
  const link = async () => {
    const fragment = await draftToFragment(draft);
    if (fragment.length > linkCharactersMax) {
      onMessage({
        tone: 'dusk',
        message: 'This job is too long for a link: save it as a file and send that.',
      });
      return;
    }
    await navigator.clipboard.writeText(`${location.origin}/jobs/new#job=${fragment}`).then(
      () =>
        onMessage({
          tone: 'tide',
          message:
            localFilesOf(draft) || activeFilesOf(draft).some(({ from }) => from instanceof File)
              ? 'Link copied. It contains the code but not your files: recipients choose their own.'
              : 'Link copied. It contains the code and the input, and no server sees them.',
        }),
      () =>
        onMessage({
          tone: 'dusk',
          message: 'The browser blocked access to the clipboard. Save the job as a file instead.',
        }),
    );
  };
  return (
    <div className="actions" role="group" aria-label="Draft actions">
      <ChooseFiles words="Open files" label="Code, a program or a saved job" onFiles={onFiles} />
      <button
        type="button"
        className="btn ghost small"
        onClick={() =>
          save(
            new Blob([draftToText(draft)], { type: 'application/json' }),
            fileNameOf(draft.name || 'job', 'lull.json'),
          )
        }
      >
        Save as file
      </button>
      <button type="button" className="btn ghost small" onClick={() => void link()}>
        Copy link
      </button>
    </div>
  );
}
