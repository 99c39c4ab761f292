import { useState, type ReactNode } from 'react';
import { takesOption, takesSource } from '../../../client/api/runtimes.ts';
import type { PickedFile } from '../../components/choose-files.tsx';
import { choiceOfRuntime, codeOf, activeFilesOf, type Draft } from '../draft/draft.ts';
import { withFiles, type DraftFile } from '../draft/draft-files.ts';
import { draftStore } from '../draft/draft-store.ts';
import { droppedFiles } from '../files/dropped-files.ts';
import { PythonPackagesField } from '../packages/python-packages-field.tsx';
import { NpmPackagesField } from '../packages/npm-packages-field.tsx';
import { ProgramField } from './program-field.tsx';
import { SourceField } from './source-field.tsx';
import { SharedFilesField } from '../files/shared-files-field.tsx';
import { RuntimeField } from './runtime-field.tsx';

/** The card with the job's name, runtime, code and files. Accepts dropped files. */
export function CodeCard({
  draft,
  wrong,
  onChange,
  onFiles,
  children,
}: {
  draft: Draft;
  wrong: (field: string) => string | undefined;
  onChange: (part: Partial<Draft>) => void;
  onFiles: (files: Promise<readonly PickedFile[]>) => void;
  /** Further code fields, shown at the bottom. */
  children: ReactNode;
}) {
  const [over, setOver] = useState(false);
  const { runtime } = draft;
  const used = activeFilesOf(draft);
  const remove = (files: readonly DraftFile[]) => {
    const removed = new Set(files);
    onChange({ files: draft.files.filter((each) => !removed.has(each)) });
  };
  const write = (text: string) => onChange({ code: { ...draft.code, [runtime]: text } });
  return (
    <div
      className={over ? 'card stack code-card over' : 'card stack code-card'}
      onDragOver={(event) => {
        if (!event.dataTransfer.types.includes('Files')) return;
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={(event) =>
        setOver(event.currentTarget.contains(event.relatedTarget as Node | null))
      }
      onDropCapture={(event) => {
        setOver(false);
        if (!event.dataTransfer.types.includes('Files')) return;
        // What is dropped on the shared files is shared as it is, even if it looks like code.
        if ((event.target as Element).closest('.shared-files') !== null) return;
        event.preventDefault();
        event.stopPropagation();
        onFiles(droppedFiles(event.dataTransfer));
      }}
    >
      <div className="name-row">
        <div className="field">
          <label htmlFor="job-name">Name</label>
          <input
            id="job-name"
            type="text"
            value={draft.name}
            maxLength={220}
            autoComplete="off"
            aria-invalid={wrong('Name') !== undefined}
            placeholder="visible to donors"
            aria-describedby={wrong('Name') === undefined ? undefined : 'job-name-hint'}
            onChange={(event) => onChange({ name: event.target.value })}
          />
          {wrong('Name') === undefined ? null : (
            <span id="job-name-hint" className="hint wrong">
              {wrong('Name')}
            </span>
          )}
        </div>
        <RuntimeField
          runtime={runtime}
          onChange={(chosen) => onChange(choiceOfRuntime(draft, chosen))}
        />
      </div>
      {!takesSource(runtime) ? (
        <ProgramField
          command={codeOf(draft)}
          programs={used.filter(isProgram)}
          error={wrong('Code')}
          onCommand={write}
          onRemove={remove}
          onFiles={(chosen) => onFiles(Promise.resolve(chosen))}
        />
      ) : (
        <SourceField draft={draft} runtime={runtime} error={wrong('Code')} onChange={onChange} />
      )}
      {takesOption(runtime, 'packages') && (
        <PythonPackagesField draft={draft} onChange={onChange} />
      )}
      <NpmPackagesField />
      <SharedFilesField
        runtime={runtime}
        files={used.filter((file) => !isProgram(file))}
        error={wrong('Files')}
        onAdd={(added) => onChange({ files: withFiles(draftStore.current().draft.files, added) })}
        onRemove={remove}
      />
      {children}
    </div>
  );
}

const isProgram = ({ role }: DraftFile) => role === 'program';
