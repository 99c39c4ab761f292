import { useId, useState, type DragEvent } from 'react';
import { takesOption, type Runtime } from '../../../client/api/runtimes.ts';
import { ChooseFiles, type PickedFile } from '../../components/choose-files.tsx';
import { CopyButton } from '../../components/copy-button.tsx';
import { Section } from '../../components/section.tsx';
import { findObjectId } from '../../formatting/object-names.ts';
import { userMessageOf, useDeps } from '../../shell/deps.ts';
import { draftFileOf, sharedPathOf, type DraftFile } from '../draft/draft-files.ts';
import { droppedFiles } from './dropped-files.ts';
import { FileList } from './file-list.tsx';
import { runtimeForms } from '../draft/runtime-forms.ts';

/**
 * The field for shared files and Python packages, chosen locally or referenced from the Data page.
 */
export function SharedFilesField({
  runtime,
  files,
  error,
  onAdd,
  onRemove,
}: {
  runtime: Runtime;
  /** Only the files that this runtime uses. */
  files: readonly DraftFile[];
  error: string | undefined;
  onAdd: (files: readonly DraftFile[]) => void;
  onRemove: (files: readonly DraftFile[]) => void;
}) {
  const { objects } = useDeps();
  const id = useId();
  const [reference, setReference] = useState('');
  const [refused, setRefused] = useState('');
  const { filesHint, readsFile } = runtimeForms[runtime];
  const hasPackages = takesOption(runtime, 'packages');
  const roleOf = (name: string) => (hasPackages && /\.whl$/i.test(name) ? 'package' : 'data');
  const add = async (load: () => Promise<readonly DraftFile[]>) => {
    setRefused('');
    await load().then(onAdd, (error: unknown) => setRefused(userMessageOf(error)));
  };
  const addChosen = (chosen: readonly PickedFile[] | Promise<readonly PickedFile[]>) =>
    void add(async () =>
      Promise.all(
        (await chosen)
          .toSorted(byPath)
          .map(({ path, file }) => draftFileOf(roleOf(path), path, file)),
      ),
    );
  const addDropped = (event: DragEvent) => {
    if (!event.dataTransfer.types.includes('Files')) return;
    event.preventDefault();
    addChosen(droppedFiles(event.dataTransfer));
  };
  const addObject = () =>
    add(async () => {
      const object = findObjectId(reference);
      if (object === null)
        throw new Error('Paste an object’s link or 64-digit id from the Data page.');
      const { name, size } = await objects.reference(object);
      setReference('');
      return [
        {
          role: roleOf(name),
          path: sharedPathOf(name || object.slice(0, 12)),
          bytes: size,
          from: object,
        },
      ];
    });
  const shownError = error ?? (refused === '' ? undefined : refused);
  return (
    <Section
      className="field shared-files"
      title={hasPackages ? 'Shared files and packages (optional)' : 'Shared files (optional)'}
      hasContent={files.length > 0 || shownError !== undefined}
      onDrop={addDropped}
    >
      {files.length === 0 ? null : (
        <FileList
          files={files}
          about={({ role, path }) =>
            role === 'data' ? (
              <ReadSnippet code={readsFile(path)} />
            ) : role === 'package' ? null : (
              'Part of the earlier job’s packed folder.'
            )
          }
          onRemove={onRemove}
        />
      )}
      <div className="add-files">
        <ChooseFiles
          words="Choose files"
          label="Shared files"
          wrong={error !== undefined}
          onFiles={addChosen}
        />
        <ChooseFiles words="Share a folder" label="Shared folder" folder onFiles={addChosen} />
        <span className="mute sm">or</span>
        <input
          type="text"
          value={reference}
          aria-label="Object link or id"
          placeholder="a link from Data"
          autoComplete="off"
          spellCheck={false}
          aria-invalid={refused !== ''}
          aria-describedby={`${id}-hint`}
          onChange={(event) => setReference(event.target.value)}
          onKeyDown={(event) => {
            if (event.key === 'Enter') void addObject();
          }}
        />
        {reference.trim() === '' ? null : (
          <button type="button" className="btn ghost small" onClick={() => void addObject()}>
            Add
          </button>
        )}
      </div>
      <span id={`${id}-hint`} className={shownError === undefined ? 'hint' : 'hint wrong'}>
        {shownError ?? `${filesHint} A folder’s hidden files are left out.`}
      </span>
    </Section>
  );
}

/** Browsers list a folder in any order, but only an equal pack is reused. */
const byPath = (a: PickedFile, b: PickedFile) => (a.path < b.path ? -1 : 1);

const ReadSnippet = ({ code }: { code: string }) => (
  <>
    <code>{code}</code> <CopyButton label="Copy" text={code} />
  </>
);
