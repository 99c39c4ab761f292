import { useId, type ReactNode } from 'react';
import { ChooseFiles, type PickedFile } from '../../components/choose-files.tsx';
import { FileList } from '../files/file-list.tsx';
import type { DraftFile } from '../draft/draft-files.ts';

/** The compiled programs of a job, and its command line. */
export function ProgramField({
  command,
  programs,
  error,
  onCommand,
  onRemove,
  onFiles,
}: {
  command: string;
  programs: readonly DraftFile[];
  error: string | undefined;
  onCommand: (command: string) => void;
  onRemove: (files: readonly DraftFile[]) => void;
  onFiles: (files: readonly PickedFile[]) => void;
}) {
  const id = useId();
  const choose = (words: string) => (
    <ChooseFiles words={words} label="Programs" accept=".wasm,application/wasm" onFiles={onFiles} />
  );
  return (
    <div className="field program-field">
      {programs.length === 0 ? (
        <div className="drop-program">
          <p className="mute sm">
            Drop a .wasm file here: a command-line program compiled for WASI.
          </p>
          {choose('Choose a program')}
        </div>
      ) : (
        <>
          <FileList
            files={programs}
            about={({ problem: reason }) =>
              reason === undefined ? null : <ErrorText>The program {reason}</ErrorText>
            }
            onRemove={onRemove}
          />
          <div>{choose('Add another program')}</div>
        </>
      )}
      <label htmlFor={id}>Command line</label>
      <input
        id={id}
        type="text"
        className="code"
        value={command}
        placeholder={`${programs[0]?.path ?? 'fasttree'} -nt {}`}
        autoComplete="off"
        autoCapitalize="off"
        spellCheck={false}
        aria-invalid={error !== undefined}
        aria-describedby={`${id}-hint`}
        onChange={(event) => onCommand(event.target.value)}
      />
      <span id={`${id}-hint`} className={error === undefined ? 'hint' : 'hint wrong'}>
        {error ?? (
          <>
            <code>{'{}'}</code> is the item, <code>{'{name}'}</code> its column of that name.{' '}
            <code>{'{.}'}</code>, <code>{'{/.}'}</code> and <code>{'{#}'}</code> work as in GNU
            parallel. Without them the program reads the item from its standard input.{' '}
            <code>|</code> joins programs, as in a shell.
          </>
        )}
      </span>
    </div>
  );
}

const ErrorText = ({ children }: { children: ReactNode }) => (
  <span className="wrong">{children}</span>
);
