// Form fields for an app's code: a module, or a command line with its programs.
import { CodeField } from '../new-job/editor/code-field.tsx';
import { Field } from '../components/form-fields.tsx';
import { bytes } from '../../data/text/format.ts';
import { ChooseFiles } from '../components/choose-files.tsx';
import { ActionRow } from '../components/widgets.tsx';

type Files = Readonly<Record<string, File>>;

export interface AppProgram {
  readonly code: string;
  readonly programs?: Files | undefined;
  readonly shared?: Files | undefined;
}

export function ProgramFields({
  compiled,
  upgrading = false,
  program,
  onChange,
}: {
  compiled: boolean;
  upgrading?: boolean;
  program: AppProgram;
  onChange: (program: AppProgram) => void;
}) {
  const { code } = program;
  return (
    <>
      {compiled ? (
        <>
          <FilesField
            label="Programs"
            words={upgrading ? 'Replace programs' : 'Choose a .wasm file'}
            ending=".wasm"
            files={program.programs}
            onChange={(programs) =>
              onChange({
                ...program,
                programs,
                code: code || (Object.keys(programs ?? {})[0] ?? ''),
              })
            }
          />
          <Field
            label="Command line"
            className="code"
            required
            spellCheck={false}
            autoCapitalize="off"
            placeholder="sqlite3 shared.db"
            value={code}
            onChange={({ target }) => onChange({ ...program, code: target.value })}
            hint="Each call is a line of its standard input. The response is what the program prints before it reads again."
          />
        </>
      ) : (
        <CodeField
          label="Code"
          language="module"
          rows={14}
          value={code}
          error={undefined}
          hint="The task has caller, args, now(), random(), read() and text()."
          onChange={(edited) => onChange({ ...program, code: edited })}
        />
      )}
      <FilesField
        label="Files"
        words={upgrading ? 'Replace shared files' : 'Add shared files'}
        files={program.shared}
        onChange={(shared) => onChange({ ...program, shared })}
      />
    </>
  );
}

/** `ending` is the extension of the files to offer; it is stripped from their names. */
function FilesField({
  label,
  words,
  ending = '',
  files = {},
  onChange,
}: {
  label: string;
  words: string;
  ending?: string;
  files: Files | undefined;
  onChange: (files: Files | undefined) => void;
}) {
  const entries = Object.entries(files);
  const change = (to: (readonly [string, File])[]) =>
    onChange(to.length === 0 ? undefined : Object.fromEntries(to));
  return (
    <>
      {entries.length === 0 ? null : (
        <ul className="file-list">
          {entries.map(([name, { size }]) => (
            <ActionRow
              key={name}
              action="Remove"
              name={name}
              onClick={() => change(entries.filter(([other]) => other !== name))}
            >
              <b>{name}</b> <span className="mute sm">{bytes(size)}</span>
            </ActionRow>
          ))}
        </ul>
      )}
      <div>
        <ChooseFiles
          label={label}
          words={words}
          accept={ending}
          onFiles={(chosen) =>
            change([
              ...entries,
              ...chosen.map(({ path, file }) => [path.replace(ending, ''), file] as const),
            ])
          }
        />
      </div>
    </>
  );
}
