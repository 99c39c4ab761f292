import { Notice } from '../../shell/shell.tsx';
import { bytes, plural } from '../../../data/text/format.ts';
import { ChooseFiles, onChosen, type PickedFile } from '../../components/choose-files.tsx';
import { itemFileBytesMax, oversizedFiles } from '../draft/input-draft.ts';

/** Attributes that tie a control to its label and hint. */
export interface ControlProps {
  readonly id: string;
  readonly 'aria-invalid': boolean;
  readonly 'aria-describedby': string;
}

/** Picks files or a folder as items. Shows their count, and warns about oversized files. */
export function InputFilesField({
  control,
  files,
  onFiles,
  onPick,
}: {
  control: ControlProps;
  files: readonly File[];
  onFiles: (files: readonly File[]) => void;
  onPick: (picked: readonly PickedFile[]) => void;
}) {
  const large = oversizedFiles(files);
  return (
    <div className="drop">
      <input {...control} type="file" multiple onChange={onChosen(onPick)} />
      {files.length === 0 ? (
        <span>or drop them here, or a folder</span>
      ) : (
        <span aria-live="polite">
          <b>{plural(files.length, 'file')}</b> ·{' '}
          {bytes(files.reduce((sum, { size }) => sum + size, 0))} ·{' '}
          {files.length === 1 ? files[0]!.name : `${files[0]!.name} to ${files.at(-1)!.name}`}
        </span>
      )}
      <div className="actions">
        <ChooseFiles words="Choose a folder" label="Folder of items" folder onFiles={onPick} />
        {files.length === 0 ? null : (
          <button type="button" className="btn ghost small" onClick={() => onFiles([])}>
            Remove all
          </button>
        )}
      </div>
      {large.length === 0 ? null : (
        <Notice tone="dusk">
          {large.length === 1
            ? `${large[0]!.name} has ${bytes(large[0]!.size)}`
            : `${plural(large.length, 'file')} have`}
          {large.length === 1 ? '' : ` more than ${bytes(itemFileBytesMax)}`}: too large for one
          item. Split {large.length === 1 ? 'it' : 'them'}, or use the input type “File” to read{' '}
          {large.length === 1 ? 'it' : 'each'} line by line.{' '}
          <button
            type="button"
            className="link"
            onClick={() => onFiles(files.filter((file) => !large.includes(file)))}
          >
            Leave {large.length === 1 ? 'it' : 'them'} out
          </button>
        </Notice>
      )}
    </div>
  );
}
