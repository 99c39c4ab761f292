import type { FileLike } from '../../lib/encoding/file-values.ts';
import { objectFileName } from '../formatting/object-names.ts';
import { save } from './save-blob.ts';
import { bytes } from '../../data/text/format.ts';
import { blobOf } from '../../data/text/program-output.ts';
import { ActionRow } from '../components/widgets.tsx';

const shownMax = 50;

/** Lists the files of a result, each with a Save button. */
export function ResultFileList({
  files,
}: {
  files: readonly (readonly [path: string, file: FileLike])[];
}) {
  if (files.length === 0) return null;
  return (
    <ul className="file-list">
      {files.slice(0, shownMax).map(([path, file], i) => (
        <ActionRow
          key={`${i} ${path}`}
          action="Save"
          name={path}
          onClick={() => save(blobOf(file), objectFileName(path.split('/').at(-1)!, 'file'))}
        >
          {path} <span className="mute sm">{bytes(file.size)}</span>
        </ActionRow>
      ))}
      {files.length > shownMax ? (
        <li className="mute sm">and {files.length - shownMax} more: the ZIP has all of them.</li>
      ) : null}
    </ul>
  );
}
