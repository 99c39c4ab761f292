import { plural } from '../../../data/text/format.ts';
import { onChosen, type PickedFile } from '../../components/choose-files.tsx';
import type { InputDraft } from '../draft/input-draft.ts';
import type { ControlProps } from './input-files-field.tsx';
import { ResultsPreview } from './results-preview.tsx';

/** Picks a download of a job's results, and shows what it holds. */
export function DownloadField({
  control,
  download,
  onPick,
}: {
  control: ControlProps;
  download: InputDraft['download'];
  onPick: (picked: readonly PickedFile[]) => void;
}) {
  return (
    <>
      <div className="drop">
        <input {...control} type="file" accept=".json,.ndjson,.jsonl" onChange={onChosen(onPick)} />
        <span aria-live="polite">
          {download === null
            ? 'or drop one here'
            : `${plural(download.results.length, 'result')} in ${download.file.name}`}
        </span>
      </div>
      {download === null ? null : (
        <ResultsPreview results={download.results} notes={download.notes} />
      )}
    </>
  );
}
