import { useRef, type ChangeEvent } from 'react';
import { isHiddenPath } from '../../protocol/jobs/validate-shared-path.ts';

/** The path includes any folders. */
export interface PickedFile {
  readonly path: string;
  readonly file: File;
}

/** Leaves out the hidden files inside a chosen folder, and the Python client's saved results. */
export const chosenFiles = (files: Iterable<File>): PickedFile[] =>
  [...files]
    .map((file) => ({ path: file.webkitRelativePath || file.name, file }))
    .filter(
      ({ path }) => !isHiddenPath(path.replace(/^[^/]*/, '')) && !path.includes('/lull-journal/'),
    );

/** A change handler for a file input. It resets the input, so that a file can be chosen again. */
export const onChosen =
  (onFiles: (files: readonly PickedFile[]) => void) =>
  ({ currentTarget }: ChangeEvent<HTMLInputElement>) => {
    const chosen = chosenFiles(currentTarget.files ?? []);
    currentTarget.value = '';
    if (chosen.length > 0) onFiles(chosen);
  };

/** A button that opens a picker for files, or for a folder. */
export function ChooseFiles({
  words,
  label,
  accept,
  className = 'btn ghost small',
  multiple = true,
  folder = false,
  wrong = false,
  onFiles,
}: {
  words: string;
  label: string;
  accept?: string;
  className?: string;
  multiple?: boolean;
  folder?: boolean;
  /** Marks the button as invalid, so that a failed submit focuses it. */
  wrong?: boolean;
  onFiles: (files: readonly PickedFile[]) => void;
}) {
  const pick = useRef<HTMLInputElement>(null);
  return (
    <>
      <button
        type="button"
        className={className}
        data-wrong={wrong}
        onClick={() => pick.current?.click()}
      >
        {words}
      </button>
      <input
        ref={pick}
        type="file"
        multiple={multiple}
        hidden
        aria-label={label}
        accept={accept}
        {...(folder && { webkitdirectory: '' })}
        onChange={onChosen(onFiles)}
      />
    </>
  );
}
