// What the New job form holds, and what is wrong with it in words. Code is looked at, never run: that is the sandbox's business.
import { takesOption, takesSource } from '../../api/runtimes.ts';
import { defaultRuntime, runtimes, type Runtime } from '../../kernel/lib/runtimes.ts';
import type { JobSpec } from '../../sdk/types.ts';
import {
  itemMsMax,
  jobLifeMsDefault,
  jobLifeMsMax,
  jobTotalMsMax,
  memoryMiBMax,
  priorityMax,
  purposeCharsMax,
  seedCharsMax,
} from '../../kernel/limits.ts';
import { isPurpose } from '../../kernel/lib/purpose.ts';
import { commandProblem } from '../../kernel/lib/command-check.ts';
import { checkingOptions, comparisonProblem, usualChecking, type CheckingDraft } from './checking-draft.ts';
import { filesProblem, isUsed, type DraftFile } from './draft-files.ts';
import { checkInput, emptyInput, isBlank, type InputDraft, type ReadyInputs, type Wrong } from './input-draft.ts';
import { tableOf } from './table-reading.ts';
import { jsonOf } from './json-of.ts';
import { editors, reduceEditorOf, runtimeForms } from './runtime-forms.ts';

export interface Draft extends InputDraft {
  readonly name: string;
  /** What it is for, and where that can be read up: shown to donors. '' where nothing is said. */
  readonly purpose: string;
  readonly purposeLink: string;
  readonly runtime: Runtime;
  /** Of each runtime its own text (a module, Python, a command line), so that changing it loses nothing. */
  readonly code: Readonly<Record<Runtime, string>>;
  /** Those of other runtimes stay, too. */
  readonly files: readonly DraftFile[];
  readonly args: string;
  readonly reduce: string;
  /** More input may come later: then there need be none yet. */
  readonly open: boolean;
  /** Others check the results. */
  readonly checked: boolean;
  readonly checking: CheckingDraft;
  /** As written: minutes of processors that the whole job may take; '' for as many as it needs. */
  readonly totalMinutes: string;
  /** As written: minutes that one item may take; '' for the usual one. */
  readonly itemMinutes: string;
  /** As written: what a memory of WebAssembly may grow to; '' for what every donor allows. */
  readonly memoryMiB: string;
  /** As written, among one's own jobs; '' for 0. */
  readonly priority: string;
  /** As written: days from its submission; '' for as many as usual. */
  readonly keepDays: string;
  /** '' for different random numbers in every run. */
  readonly seed: string;
  /** The log of a compiled program ends with the files that it used. */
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
  checking: usualChecking,
  totalMinutes: '',
  itemMinutes: '',
  memoryMiB: '',
  priority: '',
  keepDays: '',
  seed: '',
  logsFileUse: false,
};

export const dayMs = 86_400_000;

export type Field = 'Name' | 'Purpose' | 'Link' | 'Code' | 'Files' | 'Input' | 'Arguments' | 'Reduce' | 'Comparison' | OptionField;
export type OptionField = 'Time limit' | 'Time for one item' | 'Memory' | 'Priority' | 'Kept for' | 'Seed';
export interface Problem {
  readonly field: Field;
  readonly sentence: string;
}

export type Checked =
  | {
      readonly ok: true;
      readonly inputs: ReadyInputs;
      readonly args: unknown;
      readonly options: Pick<JobSpec, 'layers' | 'limits' | 'priority' | 'purpose' | 'redundancy' | 'wrongMax' | 'compare' | 'seed'>;
      /** From the submission on; null for as long as usual. */
      readonly keepMs: number | null;
    }
  | { readonly ok: false; readonly problems: readonly Problem[] };

export const codeOf = ({ code, runtime }: Draft): string => code[runtime];
/** What goes along with the code. */
export const filesOf = ({ files, runtime }: Draft): DraftFile[] => files.filter((file) => isUsed(file, runtime));

/** To be tried here, where nobody sees its name. */
export const forTrial = (draft: Draft): Draft => ({ ...draft, name: 'trial' });

export function checkDraft(draft: Draft): Checked {
  const problems: Problem[] = [];
  const wrong = (field: Field, sentence: string | null) => {
    if (sentence !== null) problems.push({ field, sentence });
  };
  wrong(
    'Name',
    draft.name.trim() === ''
      ? 'Give the job a name: it is how you and the donors recognise it.'
      : draft.name.trim().length > 200
        ? 'A name has at most 200 characters.'
        : null,
  );
  const purpose = purposeOf(draft);
  if (purpose !== undefined && 'sentence' in purpose) problems.push(purpose);
  const files = filesOf(draft);
  wrong('Code', codeProblem(draft));
  wrong('Files', filesProblem(files.filter(({ role }) => role !== 'program')));
  const inputs: ReadyInputs | Wrong = draft.open && isBlank(draft) ? { items: [] } : checkInput(draft, draft.runtime);
  if ('sentence' in inputs) wrong('Input', inputs.sentence);
  const args = jsonOf(draft.args, draft.runtime);
  if ('sentence' in args) wrong('Arguments', `The arguments are not valid JSON: ${args.sentence}`);
  if (draft.reduce.trim() !== '') wrong('Reduce', reduceEditorOf(draft.runtime).problem(draft.reduce));
  wrong('Comparison', comparisonProblem(draft));
  const totalMs = msOf(draft.totalMinutes, jobTotalMsMax);
  if (totalMs === undefined)
    wrong('Time limit', 'A time limit is a number of minutes above 0, such as 90, or nothing where the job may take what it needs.');
  const itemMs = msOf(draft.itemMinutes, itemMsMax);
  if (itemMs === undefined)
    wrong(
      'Time for one item',
      'The time for one item is a number of minutes above 0, such as 10, and a day at most; or nothing for a minute.',
    );
  const memoryMiB = wholeOf(draft.memoryMiB, 1, memoryMiBMax);
  if (memoryMiB === undefined)
    wrong('Memory', `Memory is a whole number of MiB, from 1 to ${memoryMiBMax}, or nothing for what every donor allows.`);
  const priority = wholeOf(draft.priority, -priorityMax, priorityMax);
  if (priority === undefined) wrong('Priority', `A priority is a whole number from -${priorityMax} to ${priorityMax}, or nothing for 0.`);
  const keepDays = wholeOf(draft.keepDays, 1, jobLifeMsMax / dayMs);
  if (keepDays === undefined)
    wrong(
      'Kept for',
      `A job is kept for a whole number of days, from 1 to ${jobLifeMsMax / dayMs}, or nothing for ${jobLifeMsDefault / dayMs}.`,
    );
  const { seed } = draft;
  if (seed.length > seedCharsMax) wrong('Seed', `The seed must have at most ${seedCharsMax} characters.`);
  if (
    problems.length > 0 ||
    keepDays === undefined ||
    (purpose !== undefined && 'sentence' in purpose) ||
    'sentence' in inputs ||
    'sentence' in args
  )
    return { ok: false, problems };
  const limits = { ...(itemMs && { itemMs }), ...(totalMs && { totalMs }), ...(memoryMiB && { memoryMiB }) };
  return {
    ok: true,
    inputs,
    args: args.value,
    options: {
      limits,
      ...(takesOption(draft.runtime, 'layers') && draft.logsFileUse && { layers: [{ kind: 'meter' as const }] }),
      ...(priority && { priority }),
      ...(seed !== '' && { seed }),
      ...(purpose && { purpose }),
      ...checkingOptions(draft),
    },
    keepMs: keepDays && keepDays * dayMs,
  };
}

/** undefined where nothing is said. */
function purposeOf(draft: Draft): NonNullable<JobSpec['purpose']> | Problem | undefined {
  const [text, link] = [draft.purpose.trim(), draft.purposeLink.trim()];
  if (text === '' && link === '') return undefined;
  if (text === '') return { field: 'Purpose', sentence: 'Say in a sentence what the job is for: the link follows it.' };
  if (text.length > purposeCharsMax) return { field: 'Purpose', sentence: `Say it in at most ${purposeCharsMax} characters.` };
  const purpose = link === '' ? { text } : { text, link: /^[a-z]+:/i.test(link) ? link : `https://${link}` };
  return isPurpose(purpose) ? purpose : { field: 'Link', sentence: 'A link begins with https:// and has no spaces in it.' };
}

function codeProblem(draft: Draft): string | null {
  const code = codeOf(draft);
  if (takesSource(draft.runtime)) return editors[draft.runtime].code.problem(code);
  const programs = filesOf(draft).filter(({ role }) => role === 'program');
  if (programs.length === 0) return 'There is no program yet: choose a .wasm file, or drop one here.';
  // Each program was looked at when it was chosen.
  const table = draft.kind === 'table' && !isBlank(draft) ? tableOf(draft) : null;
  const columns = table === null || 'sentence' in table ? undefined : table.columns.map(({ name }) => name);
  return filesProblem(programs) ?? commandProblem(code, Object.fromEntries(programs.map(({ path }) => [path, null])), columns) ?? null;
}

/** null where nothing is written; undefined where it is no time from a millisecond to `msMax`. */
export function msOf(minutes: string, msMax: number): number | null | undefined {
  if (minutes.trim() === '') return null;
  const ms = Math.round(Number(minutes) * 60_000);
  return ms >= 1 && ms <= msMax ? ms : undefined;
}

/** As `msOf` reads it again. */
export const minutesOf = (ms: number): string => String(Number((ms / 60_000).toPrecision(12)));

/** null where nothing is written; undefined where it is no such number. */
function wholeOf(text: string, min: number, max: number): number | null | undefined {
  if (text.trim() === '') return null;
  const number = Number(text);
  return Number.isInteger(number) && number >= min && number <= max ? number : undefined;
}
