import { useRef } from 'react';
import { textIn } from '../../../data/text/split-lines.ts';
import { save } from '../../downloads/save-blob.ts';
import { fileNameOf } from '../../downloads/serialize-results.ts';
import { activeFilesOf, type Draft } from '../draft/draft.ts';
import {
  draftFromText,
  draftToFragment,
  draftToText,
  linkCharactersMax,
} from '../draft/draft-serialization.ts';
import { chosenFiles } from '../files/dropped-files.ts';
import { usesLocalFile } from '../draft/input-draft.ts';
import type { PickedFile } from '../files/picked-file.ts';

/** Buttons that open files into the form, and export the form as a file or a link. */
export function DraftActions({
  draft,
  onDraft,
  onFiles,
  onMessage,
}: {
  draft: Draft;
  onDraft: (load: () => Promise<{ draft: Draft; from: string }>) => void;
  /** Called for files other than a saved job. */
  onFiles: (files: readonly PickedFile[]) => void;
  onMessage: (message: { tone: 'coral' | 'dusk' | 'tide'; message: string }) => void;
}) {
  const pick = useRef<HTMLInputElement>(null);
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
            usesLocalFile(draft) || activeFilesOf(draft).some(({ from }) => from instanceof File)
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
      <button type="button" className="btn ghost small" onClick={() => pick.current?.click()}>
        Open files
      </button>
      <input
        ref={pick}
        type="file"
        multiple
        hidden
        aria-label="Code, a program or a saved job"
        onChange={(event) => {
          const files = [...(event.target.files ?? [])];
          event.target.value = '';
          const [file] = files;
          if (file === undefined) return;
          if (files.length > 1 || !/\.json$/i.test(file.name)) return onFiles(chosenFiles(files));
          onDraft(async () => ({
            draft: draftFromText(textIn(new Uint8Array(await file.arrayBuffer()))),
            from: `Opened from ${file.name}.`,
          }));
        }}
      />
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
