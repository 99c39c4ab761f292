// The content of the New job form, and its validation. Code is only inspected here; it never runs
// outside the sandbox.
import { takesOption, takesSource } from '../../../client/api/runtimes.ts';
import { defaultRuntime, runtimes, type Runtime } from '../../../protocol/jobs/runtimes.ts';
import type { JobSpec } from '../../../client/api/types.ts';
import { jobOptions } from '../../../client/api/job-spec.ts';
import { valueError } from '../../../client/api/option.ts';
import { emptyLock, type Lock } from '../../../data/packages/npm-lock.ts';
import type { ModuleFile } from '../../../data/text/code/attached-source.ts';
import type { StoredValues } from '../../../data/text/json/editable-json.ts';
import { commandError } from '../../../data/values/wasi/command-line-check.ts';
import {
  checkingOptions,
  comparisonError,
  defaultChecking,
  type CheckingDraft,
} from './checking-draft.ts';
import { evidentLanguageOf } from './code-validation.ts';
import { filesError, isUsedByRuntime, type DraftFile } from './draft-files.ts';
import {
  validateInput,
  emptyInput,
  isBlank,
  type InputDraft,
  type ValidatedInputs,
  type InvalidInput,
} from './input-draft.ts';
import { parseOptions, splitOptions, type OptionDraft } from './option-draft.ts';
import { parsedTableOf } from './parse-table.ts';
import { parseJsonField } from './parse-json-field.ts';
import { editors, reduceEditorOf, runtimeForms } from './runtime-forms.ts';

export interface Draft extends InputDraft, OptionDraft {
  readonly name: string;
  /** The description and link shown to donors; '' if omitted. */
  readonly purpose: string;
  readonly purposeLink: string;
  readonly runtime: Runtime;
  /** One text per runtime (a module, Python, a command line), so that switching loses nothing. */
  readonly code: Readonly<Record<Runtime, string>>;
  /** The files that the JavaScript code imports, as they were written. */
  readonly modules: readonly ModuleFile[];
  /** The path of the JavaScript code among `modules`; '' if it was typed here. */
  readonly entryPath: string;
  /** The versions of the npm packages that the code and the reduce step were last bundled with. */
  readonly lock: Lock;
  readonly reduceLock: Lock;
  /** Includes the files of the other runtimes. */
  readonly files: readonly DraftFile[];
  /** The versions that were chosen for the packages that the Python code names. */
  readonly pythonVersions: Readonly<Record<string, string>>;
  readonly args: string;
  /** What the arguments of a cloned job, and the placeholders in them, stand for. */
  readonly storedArgs: StoredValues;
  readonly reduce: string;
  /** Input can be appended later, so it may be empty at first. */
  readonly open: boolean;
  /** Others check the results. */
  /** Undefined leaves the choice to the network's default. */
  readonly checked: boolean | undefined;
  readonly checking: CheckingDraft;
  /** Appends the files that a compiled program used to its log. */
  readonly logsFileUse: boolean;
  /** The options of a cloned job that have no field. */
  readonly kept: Partial<JobSpec>;
  /** The cloned job had no checkpoints, whatever its shared modules ask for. */
  readonly hadNoCheckpoints: boolean;
}

export const byRuntime = <T>(valueOf: (runtime: Runtime) => T): Record<Runtime, T> =>
  Object.fromEntries(runtimes.map((runtime) => [runtime, valueOf(runtime)])) as Record<Runtime, T>;

export const emptyDraft: Draft = {
  ...emptyInput,
  ...splitOptions({}).typed,
  name: '',
  purpose: '',
  purposeLink: '',
  runtime: defaultRuntime,
  code: byRuntime((runtime) => runtimeForms[runtime].template),
  modules: [],
  entryPath: '',
  lock: emptyLock,
  reduceLock: emptyLock,
  files: [],
  pythonVersions: {},
  args: '',
  storedArgs: {},
  reduce: '',
  open: false,
  checked: undefined,
  checking: defaultChecking,
  logsFileUse: false,
  kept: {},
  hadNoCheckpoints: false,
};

/** Whether nothing has been entered. Choosing a runtime or an input type does not count. */
export const isPristine = (draft: Draft): boolean =>
  isSame({ ...draft, runtime: emptyDraft.runtime, kind: emptyDraft.kind }, emptyDraft);

function isSame(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return a === b;
  const keys = Object.keys({ ...a, ...b });
  return keys.every((key) => isSame(Reflect.get(a, key), Reflect.get(b, key)));
}

export interface FieldError {
  /** Its label. */
  readonly field: string;
  readonly message: string;
}

export type DraftValidation =
  | {
      readonly ok: true;
      readonly inputs: ValidatedInputs;
      readonly args: unknown;
      readonly options: Partial<JobSpec>;
      /** Counted from submission; null for the default. */
      readonly keepMs: number | null;
    }
  | { readonly ok: false; readonly errors: readonly FieldError[] };

export const codeOf = ({ code, runtime }: Draft): string => code[runtime];
/** Typed code gets a name. */
export const entryPathOf = ({ entryPath }: Draft): string => entryPath || 'job.ts';
/** The JavaScript code as files, its entry point first. */
export const modulesOf = (draft: Draft): [ModuleFile, ...ModuleFile[]] => [
  { path: entryPathOf(draft), text: draft.code.js },
  ...draft.modules,
];
/** The files that the selected runtime uses. */
export const activeFilesOf = ({ files, runtime }: Draft): DraftFile[] =>
  files.filter((file) => isUsedByRuntime(file, runtime));

/**
 * The change that selects a runtime. People often paste their code first, so code in the chosen
 * language moves along, unless it would replace other work.
 */
export function choiceOfRuntime(draft: Draft, runtime: Runtime): Partial<Draft> {
  const [typed, replaced] = [codeOf(draft), draft.code[runtime]];
  const isFree = replaced === emptyDraft.code[runtime] || replaced.trim() === '';
  if (!isFree || evidentLanguageOf(typed) !== runtime) return { runtime };
  const code = { ...draft.code, [draft.runtime]: emptyDraft.code[draft.runtime], [runtime]: typed };
  return { runtime, code };
}

/** A trial is local, so it needs no real name. */
export const forTrial = (draft: Draft): Draft => ({ ...draft, name: 'trial' });

export function validateDraft(draft: Draft): DraftValidation {
  const errors: FieldError[] = [];
  const report = (field: string, message: string | null | undefined) => {
    if (message) errors.push({ field, message });
  };
  report(
    'Name',
    draft.name.trim() === ''
      ? 'Give the job a name: it is how you and the donors recognise it.'
      : valueError('The name', jobOptions.name, draft.name),
  );
  const purpose = purposeOf(draft);
  const { text, link } = jobOptions.purpose.fields;
  if (purpose?.text.trim() === '')
    report('Purpose', 'A link needs a purpose: describe the job in one sentence.');
  else if (purpose) report('Purpose', valueError('The purpose', text, purpose.text));
  if (purpose?.link) report('Link', valueError('This', link, purpose.link));
  const files = activeFilesOf(draft);
  report('Code', codeError(draft));
  report('Files', filesError(files.filter(({ role }) => role !== 'program')));
  const inputs: ValidatedInputs | InvalidInput =
    draft.open && isBlank(draft) ? { items: [] } : validateInput(draft, draft.runtime);
  if ('message' in inputs) report('Input', inputs.message);
  const args = parseJsonField(draft.args, draft.runtime, draft.storedArgs);
  if ('message' in args) report('Arguments', `The arguments are not valid JSON: ${args.message}`);
  if (draft.reduce.trim() !== '')
    report('Reduce', reduceEditorOf(draft.runtime).check(draft.reduce));
  report('Comparison', comparisonError(draft));
  const typed = parseOptions(draft);
  errors.push(...typed.errors);
  if (errors.length > 0 || 'message' in inputs || 'message' in args) return { ok: false, errors };
  const { expiresAt: keepMs = null, ...values } = typed.values;
  const { layers: _, ...kept } = draft.kept;
  const layers = layersOf(draft);
  return {
    ok: true,
    inputs,
    args: args.value,
    options: {
      ...(staysWithoutCheckpoints(draft) && { checkpoints: false }),
      ...kept,
      ...values,
      ...(layers && { layers }),
      ...(purpose && { purpose }),
      ...checkingOptions(draft),
    },
    keepMs: keepMs as number | null,
  };
}

/** Without the input and the files, which have to be read first. */
export const specOf = (
  draft: Draft,
  { options, args, keepMs }: Extract<DraftValidation, { ok: true }>,
  now: number,
): Omit<JobSpec, 'inputs'> => ({
  ...options,
  name: draft.name.trim(),
  runtime: draft.runtime,
  code: codeOf(draft),
  args,
  open: draft.open,
  reduce: draft.reduce,
  ...(takesOption(draft.runtime, 'keepFiles') && { keepFiles: true }),
  ...(keepMs !== null && { expiresAt: new Date(now + keepMs) }),
});

/** A meter that the job had keeps its place. */
/** Until the user adds a file, or code that may save its state. */
const staysWithoutCheckpoints = (draft: Draft) =>
  draft.hadNoCheckpoints &&
  draft.runtime === 'python' &&
  !codeOf(draft).includes('checkpoint') &&
  draft.files.every(({ from }) => typeof from === 'string');

function layersOf({ runtime, kept: { layers }, logsFileUse }: Draft): JobSpec['layers'] {
  if (!takesOption(runtime, 'layers')) return undefined;
  if (!logsFileUse) return layers?.filter(({ kind }) => kind !== 'meter');
  return layers?.some(({ kind }) => kind === 'meter')
    ? layers
    : [{ kind: 'meter' }, ...(layers ?? [])];
}

/** undefined if both fields are blank. */
function purposeOf({ purpose: text, purposeLink }: Draft): JobSpec['purpose'] {
  const link = purposeLink.trim();
  if (link === '') return text.trim() === '' ? undefined : { text };
  return { text, link: /^[a-z]+:/i.test(link) ? link : `https://${link}` };
}

function codeError(draft: Draft): string | null {
  const code = codeOf(draft);
  if (takesSource(draft.runtime)) return editors[draft.runtime].code.check(code);
  const programs = activeFilesOf(draft).filter(({ role }) => role === 'program');
  if (programs.length === 0)
    return 'There is no program yet: choose a .wasm file, or drop one here.';
  // Each program was validated when it was chosen.
  const table = draft.kind === 'table' && !isBlank(draft) ? parsedTableOf(draft) : null;
  const columns =
    table === null || 'message' in table ? undefined : table.columns.map(({ name }) => name);
  return (
    filesError(programs) ??
    commandError(code, Object.fromEntries(programs.map(({ path }) => [path, null])), columns) ??
    null
  );
}
