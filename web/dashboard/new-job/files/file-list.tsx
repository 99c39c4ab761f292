import { useState, type ReactNode } from 'react';
import { bytes, plural } from '../../../data/text/format.ts';
import { isWanted, type DraftFile } from '../draft/draft-files.ts';

const rowsAtFirst = 10;

export function FileList({
  files,
  about,
  onRemove,
}: {
  files: readonly DraftFile[];
  about: (file: DraftFile) => ReactNode;
  onRemove: (files: readonly DraftFile[]) => void;
}) {
  const [shown, setShown] = useState(rowsAtFirst);
  return (
    <ul className="file-list">
      {files.slice(0, shown).map((file) => {
        const name = file.role === 'package' ? formatPackageName(file.path) : file.path;
        return (
          <li key={`${file.role} ${file.path}`}>
            <span className="file-name" title={file.path}>
              <b>{name}</b>{' '}
              <span className={file.from === null ? 'wrong sm' : 'mute sm'}>
                {isWanted(file)
                  ? 'not chosen yet'
                  : file.from === null
                    ? 'choose it again'
                    : bytes(file.bytes)}
              </span>
            </span>
            <button
              type="button"
              className="btn ghost small"
              aria-label={`Remove ${name}`}
              onClick={() => onRemove([file])}
            >
              Remove
            </button>
            <span className="file-about sm">{about(file)}</span>
          </li>
        );
      })}
      {files.length > rowsAtFirst && (
        <li>
          <span className="mute sm">
            {plural(files.length, 'file')} ·{' '}
            {bytes(files.reduce((sum, file) => sum + file.bytes, 0))}{' '}
            {files.length > shown && (
              <button type="button" className="link" onClick={() => setShown(shown + 100)}>
                Show more
              </button>
            )}
          </span>
          <button type="button" className="btn ghost small" onClick={() => onRemove(files)}>
            Remove all
          </button>
        </li>
      )}
    </ul>
  );
}

/** A wheel's file name starts with the package's name and version. */
const formatPackageName = (path: string) => path.split('-', 2).join(' ');
