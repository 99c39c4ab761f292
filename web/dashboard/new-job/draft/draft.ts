// The content of the New job form, and its validation. Code is only inspected here; it never runs
// outside the sandbox.
import { takesOption, takesSource } from '../../../client/api/runtimes.ts';
import { defaultRuntime, runtimes, type Runtime } from '../../../kernel/lib/jobs/runtimes.ts';
import type { JobSpec } from '../../../client/api/types.ts';
import {
  itemMsMax,
  jobLifeMsDefault,
  jobLifeMsMax,
  jobTotalMsMax,
  memoryMiBMax,
  priorityMax,
  purposeCharsMax,
  seedCharsMax,
} from '../../../kernel/limits.ts';
import { isPurpose } from '../../../kernel/lib/jobs/validate-purpose.ts';
import { commandError } from '../../../data/values/wasi/command-line-check.ts';
import {
  checkingOptions,
  comparisonError,
  defaultChecking,
  type CheckingDraft,
} from './checking-draft.ts';
import { filesError, isUsedByRuntime, type DraftFile } from './draft-files.ts';
import {
  validateInput,
  emptyInput,
  isBlank,
  type InputDraft,
  type ValidatedInputs,
  type InvalidInput,
} from './input-draft.ts';
import { parsedTableOf } from './parse-table.ts';
import { parseJsonField } from './parse-json-field.ts';
import { editors, reduceEditorOf, runtimeForms } from './runtime-forms.ts';

export interface Draft extends InputDraft {
  readonly name: string;
  /** The description and link shown to donors; '' if omitted. */
  readonly purpose: string;
  readonly purposeLink: string;
  readonly runtime: Runtime;
  /** One text per runtime (a module, Python, a command line), so that switching loses nothing. */
  readonly code: Readonly<Record<Runtime, string>>;
  /** Includes the files of the other runtimes. */
  readonly files: readonly DraftFile[];
  readonly args: string;
  readonly reduce: string;
  /** Input can be appended later, so it may be empty at first. */
  readonly open: boolean;
  /** Others check the results. */
  readonly checked: boolean;
  readonly checking: CheckingDraft;
  /** As typed: CPU minutes for the whole job; '' for no limit. */
  readonly totalMinutes: string;
  /** As typed: minutes per item; '' for the default. */
  readonly itemMinutes: string;
  /** As typed: the WebAssembly memory limit; '' for what every donor allows. */
  readonly memoryMiB: string;
  /** As typed: the priority among the submitter's own jobs; '' for 0. */
  readonly priority: string;
  /** As typed: days from submission; '' for the default. */
  readonly keepDays: string;
  /** '' for different random numbers in every run. */
  readonly seed: string;
  /** Appends the files that a compiled program used to its log. */
  readonly logsFileUse: boolean;
}

export const byRuntime = <T>(valueOf: (runtime: Runtime) => T): Record<Runtime, T> =>
  Object.fromEntries(runtimes.map((runtime) => [runtime, valueOf(runtime)])) as Record<Runtime, T>;

export const emptyDraft: Draft = {
  ...emptyInput,
  name: '',
  purpose: '',
  purposeLink: '',
  runtime: defaultRuntime,
  code: byRuntime((runtime) => runtimeForms[runtime].template),
  files: [],
  args: '',
  reduce: '',
  open: false,
  checked: false,
  checking: defaultChecking,
  totalMinutes: '',
  itemMinutes: '',
  memoryMiB: '',
  priority: '',
  keepDays: '',
  seed: '',
  logsFileUse: false,
};

export const dayMs = 86_400_000;

export type DraftField =
  | 'Name'
  | 'Purpose'
  | 'Link'
  | 'Code'
  | 'Files'
  | 'Input'
  | 'Arguments'
  | 'Reduce'
  | 'Comparison'
  | OptionField;
export type OptionField =
  | 'Time limit'
  | 'Item timeout'
  | 'Memory'
  | 'Priority'
  | 'Retention'
  | 'Seed';
export interface FieldError {
  readonly field: DraftField;
  readonly message: string;
}

export type DraftValidation =
  | {
      readonly ok: true;
      readonly inputs: ValidatedInputs;
      readonly args: unknown;
      readonly options: Pick<
        JobSpec,
        | 'layers'
        | 'limits'
        | 'priority'
        | 'purpose'
        | 'redundancy'
        | 'wrongMax'
        | 'compare'
        | 'seed'
      >;
      /** Counted from submission; null for the default. */
      readonly keepMs: number | null;
    }
  | { readonly ok: false; readonly errors: readonly FieldError[] };

export const codeOf = ({ code, runtime }: Draft): string => code[runtime];
/** The files that the selected runtime uses. */
export const activeFilesOf = ({ files, runtime }: Draft): DraftFile[] =>
  files.filter((file) => isUsedByRuntime(file, runtime));

/** A trial is local, so it needs no real name. */
export const forTrial = (draft: Draft): Draft => ({ ...draft, name: 'trial' });

export function validateDraft(draft: Draft): DraftValidation {
  const errors: FieldError[] = [];
  const report = (field: DraftField, message: string | null) => {
    if (message !== null) errors.push({ field, message });
  };
  report(
    'Name',
    draft.name.trim() === ''
      ? 'Give the job a name: it is how you and the donors recognise it.'
      : draft.name.trim().length > 200
        ? 'The name must have at most 200 characters.'
        : null,
  );
  const purpose = purposeOf(draft);
  if (purpose !== undefined && 'message' in purpose) errors.push(purpose);
  const files = activeFilesOf(draft);
  report('Code', codeError(draft));
  report('Files', filesError(files.filter(({ role }) => role !== 'program')));
  const inputs: ValidatedInputs | InvalidInput =
    draft.open && isBlank(draft) ? { items: [] } : validateInput(draft, draft.runtime);
  if ('message' in inputs) report('Input', inputs.message);
  const args = parseJsonField(draft.args, draft.runtime);
  if ('message' in args) report('Arguments', `The arguments are not valid JSON: ${args.message}`);
  if (draft.reduce.trim() !== '')
    report('Reduce', reduceEditorOf(draft.runtime).check(draft.reduce));
  report('Comparison', comparisonError(draft));
  const totalMs = msOf(draft.totalMinutes, jobTotalMsMax);
  if (totalMs === undefined)
    report(
      'Time limit',
      'The time limit must be a positive number of minutes, such as 90. Leave it blank for no limit.',
    );
  const itemMs = msOf(draft.itemMinutes, itemMsMax);
  if (itemMs === undefined)
    report(
      'Item timeout',
      'The item timeout must be a positive number of minutes, such as 10, and at most a day. Leave it blank for one minute.',
    );
  const memoryMiB = parseInteger(draft.memoryMiB, 1, memoryMiBMax);
  if (memoryMiB === undefined)
    report(
      'Memory',
      `Memory must be a whole number of MiB from 1 to ${memoryMiBMax}. Leave it blank for what every donor allows.`,
    );
  const priority = parseInteger(draft.priority, -priorityMax, priorityMax);
  if (priority === undefined)
    report(
      'Priority',
      `The priority must be a whole number from -${priorityMax} to ${priorityMax}. Leave it blank for 0.`,
    );
  const keepDays = parseInteger(draft.keepDays, 1, jobLifeMsMax / dayMs);
  if (keepDays === undefined)
    report(
      'Retention',
      `Retention must be a whole number of days from 1 to ${jobLifeMsMax / dayMs}. Leave it blank for ${jobLifeMsDefault / dayMs}.`,
    );
  const { seed } = draft;
  if (seed.length > seedCharsMax)
    report('Seed', `The seed must have at most ${seedCharsMax} characters.`);
  if (
    errors.length > 0 ||
    keepDays === undefined ||
    (purpose !== undefined && 'message' in purpose) ||
    'message' in inputs ||
    'message' in args
  )
    return { ok: false, errors };
  const limits = {
    ...(itemMs && { itemMs }),
    ...(totalMs && { totalMs }),
    ...(memoryMiB && { memoryMiB }),
  };
  return {
    ok: true,
    inputs,
    args: args.value,
    options: {
      limits,
      ...(takesOption(draft.runtime, 'layers') &&
        draft.logsFileUse && { layers: [{ kind: 'meter' as const }] }),
      ...(priority && { priority }),
      ...(seed !== '' && { seed }),
      ...(purpose && { purpose }),
      ...checkingOptions(draft),
    },
    keepMs: keepDays && keepDays * dayMs,
  };
}

/** undefined if both fields are blank. */
function purposeOf(draft: Draft): NonNullable<JobSpec['purpose']> | FieldError | undefined {
  const [text, link] = [draft.purpose.trim(), draft.purposeLink.trim()];
  if (text === '' && link === '') return undefined;
  if (text === '')
    return {
      field: 'Purpose',
      message: 'A link needs a purpose: describe the job in one sentence.',
    };
  if (text.length > purposeCharsMax)
    return {
      field: 'Purpose',
      message: `The purpose must have at most ${purposeCharsMax} characters.`,
    };
  const purpose =
    link === '' ? { text } : { text, link: /^[a-z]+:/i.test(link) ? link : `https://${link}` };
  return isPurpose(purpose)
    ? purpose
    : { field: 'Link', message: 'The link must start with https:// and contain no spaces.' };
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

/** null if blank; undefined unless the time is between 1 ms and `msMax`. */
export function msOf(minutes: string, msMax: number): number | null | undefined {
  if (minutes.trim() === '') return null;
  const ms = Math.round(Number(minutes) * 60_000);
  return ms >= 1 && ms <= msMax ? ms : undefined;
}

/** The inverse of `msOf`. */
export const minutesOf = (ms: number): string => String(Number((ms / 60_000).toPrecision(12)));

/** null if blank; undefined unless it is an integer in range. */
function parseInteger(text: string, min: number, max: number): number | null | undefined {
  if (text.trim() === '') return null;
  const number = Number(text);
  return Number.isInteger(number) && number >= min && number <= max ? number : undefined;
}
