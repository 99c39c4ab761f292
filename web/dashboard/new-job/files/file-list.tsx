import { useRef, type ReactNode } from 'react';
import { bytes } from '../../../text/format.ts';
import type { DraftFile } from './draft-files.ts';
import { chosenFiles } from './dropped-files.ts';
import type { PickedFile } from './picked-file.ts';

export function FileList({
  files,
  about,
  onRemove,
}: {
  files: readonly DraftFile[];
  about: (file: DraftFile) => ReactNode;
  onRemove: (file: DraftFile) => void;
}) {
  return (
    <ul className="file-list">
      {files.map((file) => {
        const name = file.role === 'package' ? formatPackageName(file.path) : file.path;
        return (
          <li key={`${file.role} ${file.path}`}>
            <span className="file-name" title={file.path}>
              <b>{name}</b>{' '}
              <span className={file.from === null ? 'wrong sm' : 'mute sm'}>
                {file.from === null ? 'choose it again' : bytes(file.bytes)}
              </span>
            </span>
            <button
              type="button"
              className="btn ghost small"
              aria-label={`Remove ${name}`}
              onClick={() => onRemove(file)}
            >
              Remove
            </button>
            <span className="file-about sm">{about(file)}</span>
          </li>
        );
      })}
    </ul>
  );
}

/** A wheel's file name starts with the package's name and version. */
const formatPackageName = (path: string) => path.split('-', 2).join(' ');

/** A button that opens a picker for any number of files. */
export function ChooseFiles({
  words,
  label,
  accept,
  wrong = false,
  onFiles,
}: {
  words: string;
  label: string;
  accept?: string;
  /** Marks the button as invalid, so that a failed submit focuses it. */
  wrong?: boolean;
  onFiles: (files: readonly PickedFile[]) => void;
}) {
  const pick = useRef<HTMLInputElement>(null);
  return (
    <>
      <button
        type="button"
        className="btn ghost small"
        data-wrong={wrong}
        onClick={() => pick.current?.click()}
      >
        {words}
      </button>
      <input
        ref={pick}
        type="file"
        multiple
        hidden
        aria-label={label}
        {...(accept !== undefined && { accept })}
        onChange={({ currentTarget }) => {
          const chosen = chosenFiles(currentTarget.files ?? []);
          // Reset, so that the same file can be chosen again.
          currentTarget.value = '';
          if (chosen.length > 0) onFiles(chosen);
        }}
      />
    </>
  );
}
