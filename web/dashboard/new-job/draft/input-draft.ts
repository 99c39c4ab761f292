// The job's input as entered in the form, and its validation.
import { descriptorOf, type Runtime } from '../../../client/api/runtimes.ts';
import type { Inputs, ResultsInput } from '../../../client/api/types.ts';
import { isHex64 } from '../../../lib/ids.ts';
import { itemMiBRange } from '../../../protocol/limits.ts';
import { rowOf } from '../../../data/values/table-row-codec.ts';
import { linesOf } from '../../../data/text/split-lines.ts';
import type { DownloadedResults } from '../../../data/text/json/downloaded-results.ts';
import { jsonMembers } from '../../../data/text/json/json-members.ts';
import { parseJsonForPython } from '../../../data/text/json/python-json.ts';
import { plural } from '../../../data/text/format.ts';
import { findObjectId } from '../../formatting/object-names.ts';
import { generatorError } from '../../sources/generator-code.ts';
import { parseJsonField } from './parse-json-field.ts';
import { parsedTableOf, type TableDraft } from './parse-table.ts';

export const inputKinds = [
  'lines',
  'table',
  'files',
  'json',
  'range',
  'generator',
  'file',
  'object',
  'download',
  'job',
  'failed',
  'results',
] as const;
export type InputKind = (typeof inputKinds)[number];
/** Their text is the id of a job. They are reached from that job's page, and cannot be chosen. */
export const isEarlierKind = (kind: InputKind): kind is 'job' | 'failed' | 'results' =>
  kind === 'job' || kind === 'failed' || kind === 'results';
export type TextKind = Exclude<InputKind, 'file' | 'files' | 'download'>;
export const hasText = (kind: InputKind): kind is TextKind =>
  kind !== 'file' && kind !== 'files' && kind !== 'download';
/** How a file or an object is split into items. */
export type InputSplit = 'lines' | 'chunks';

/** Describes an input's files without their contents. */
export interface ChosenFiles {
  readonly name: string;
  readonly bytes: number;
}

export interface InputDraft extends TableDraft {
  readonly kind: InputKind;
  /** One text per input type, so that switching loses nothing. File inputs have none. */
  readonly text: Readonly<Record<TextKind, string>>;
  readonly file: File | null;
  /** One item per file. */
  readonly itemFiles: readonly File[];
  readonly download: (DownloadedResults & { readonly file: File }) | null;
  /** The inputs whose files have to be chosen again, as in a draft that came from a link. */
  readonly missing: Readonly<Partial<Record<InputKind, ChosenFiles | undefined>>>;
  readonly split: InputSplit;
  /** As typed: the chunk size in KiB. */
  readonly chunkKiB: string;
}

export const emptyInput: InputDraft = {
  kind: 'lines',
  text: {
    lines: '',
    table: '',
    json: '',
    range: '',
    generator: '',
    object: '',
    job: '',
    failed: '',
    results: '',
  },
  file: null,
  tableFile: null,
  tableOptions: {},
  itemFiles: [],
  download: null,
  missing: {},
  split: 'lines',
  chunkKiB: '64',
};

export const textInput = (kind: TextKind, text: string): InputDraft => ({
  ...emptyInput,
  kind,
  text: { ...emptyInput.text, [kind]: text },
});

const fileBytesMax = 1024 * 1024 * 1024;
const itemsMax = 10_000_000;
const chunkKiBMax = 1024;

/**
 * SDK inputs, or what still has to become one: a file to upload, an object to look up, or a
 * generator to run.
 */
export type ValidatedInputs =
  | Extract<Inputs, { range: unknown } | { items: unknown } | { job: unknown }>
  | (ResultsInput & { readonly results: string })
  | { readonly file: File; readonly chunkBytes: number | null }
  | { readonly object: string; readonly chunkBytes: number | null }
  | { readonly generator: string }
  | {
      readonly rows: number;
      readonly sample: readonly unknown[];
      readonly table: Extract<Inputs, { table: unknown }>;
    };

export function isBlank(draft: InputDraft): boolean {
  const { kind, text, file, tableFile, itemFiles, download, missing } = draft;
  if (missing[kind] !== undefined) return false;
  if (kind === 'download') return download === null;
  if (kind === 'file') return file === null;
  if (kind === 'files') return itemFiles.length === 0;
  return text[kind].trim() === '' && (kind !== 'table' || tableFile === null);
}
/** True if the inputs of all types are blank. */
export const isUntouched = (draft: InputDraft): boolean =>
  inputKinds.every((kind) => isBlank({ ...draft, kind }));

/** Undefined if there are none. */
export function chosenFilesOf(
  files: readonly Pick<File, 'name' | 'size'>[],
): ChosenFiles | undefined {
  const [first] = files;
  if (first === undefined) return undefined;
  const more = files.length === 1 ? '' : ` and ${plural(files.length - 1, 'more file')}`;
  return { name: first.name + more, bytes: files.reduce((sum, { size }) => sum + size, 0) };
}

/** The local files of the shown input, whose contents saved jobs and links do not include. */
export function localFilesOf(draft: InputDraft): ChosenFiles | undefined {
  const { kind, file, tableFile, itemFiles, download, missing } = draft;
  const files: Partial<Record<InputKind, readonly Pick<File, 'name' | 'size'>[]>> = {
    table: tableFile ? [{ name: tableFile.name, size: tableFile.bytes.length }] : [],
    files: itemFiles,
    file: file ? [file] : [],
    download: download ? [download.file] : [],
  };
  return missing[kind] ?? chosenFilesOf(files[kind] ?? []);
}

/** Applies an edit. An input that gets new files no longer waits for its missing ones. */
export function withEdit<D extends InputDraft>(draft: D, edit: Partial<NoInfer<D>>): D {
  const fields = { table: 'tableFile', files: 'itemFiles', file: 'file', download: 'download' };
  const ended = Object.entries(fields).filter(
    ([kind, field]) => kind in draft.missing && field in edit,
  );
  if (ended.length === 0) return { ...draft, ...edit };
  const missing = { ...draft.missing };
  for (const [kind] of ended) delete missing[kind as InputKind];
  return { ...draft, missing, ...edit };
}

export const chooseAgain = ({ name }: ChosenFiles): string =>
  `Choose ${name} again: the draft has the name, but not the contents.`;

/** The input is missing or invalid. */
export interface InvalidInput {
  readonly message: string;
}

export const itemFileBytesMax = itemMiBRange[1] * 2 ** 20;

/** The files that are too large whatever the job's memory. */
export const oversizedFiles = (files: readonly File[]): File[] =>
  files.filter(({ size }) => size > itemFileBytesMax);

export function validateInput(
  draft: InputDraft,
  runtime?: Runtime,
): ValidatedInputs | InvalidInput {
  const { kind, text, file, itemFiles } = draft;
  const missing = draft.missing[kind];
  if (missing !== undefined) return { message: chooseAgain(missing) };
  switch (kind) {
    case 'lines': {
      if (text.lines.trim() === '')
        return { message: 'There is no input yet: write or paste at least one line.' };
      return { items: linesOf(text.lines) };
    }
    case 'table': {
      if (isBlank(draft))
        return {
          message: 'There is no table yet: choose a file, or paste rows from a spreadsheet.',
        };
      const table = parsedTableOf(draft);
      if ('message' in table) return table;
      const open = table.questions.find(({ answered }) => !answered);
      if (open !== undefined) return { message: `The table needs your decision: ${open.message}` };
      const { tableFile, tableOptions } = draft;
      return {
        rows: table.dataRows,
        sample: table.sample.map(rowOf),
        table: {
          ...tableOptions,
          table: tableFile === null ? text.table : new Blob([tableFile.bytes]),
        },
      };
    }
    case 'files': {
      if (itemFiles.length === 0)
        return { message: 'There are no files yet: choose them, or drop them or a folder here.' };
      const large = oversizedFiles(itemFiles)[0];
      return large === undefined
        ? { items: itemFiles }
        : { message: `${large.name} is too large to be one item: leave it out, or split it.` };
    }
    case 'json': {
      if (text.json.trim() === '')
        return { message: 'There is no input yet: paste a JSON list, such as [1, 2, 3].' };
      const json = parseJsonField(text.json);
      if ('message' in json) return { message: `The input is not valid JSON: ${json.message}` };
      if (!Array.isArray(json.value))
        return {
          message:
            'The input is valid JSON but not a list: each element of a list becomes one call of your code.',
        };
      return json.value.length === 0
        ? { message: 'The list is empty: there is nothing to run.' }
        : {
            items:
              descriptorOf(runtime).values === 'python'
                ? jsonMembers(text.json).map(parseJsonForPython)
                : json.value,
          };
    }
    case 'range': {
      const range = rangeOf(text.range);
      if (range === null)
        return {
          message: 'The range must be two whole numbers, such as 0..1000: that runs 0 to 999.',
        };
      if (range[1] <= range[0])
        return { message: 'The range is empty: its second number must be larger than the first.' };
      if (range[1] - range[0] > itemsMax)
        return { message: 'A job may have at most 10 million items.' };
      return { range };
    }
    case 'generator': {
      const message = generatorError(text.generator);
      return message === null ? { generator: text.generator } : { message };
    }
    case 'file':
      if (file === null) return { message: 'Choose a file, or drop one here.' };
      if (file.size === 0) return { message: `${file.name} is empty: there is nothing to run.` };
      if (file.size > fileBytesMax)
        return { message: `${file.name} is too large: a file may have at most 1 GiB.` };
      return withChunks(draft, { file });
    case 'object': {
      const object = findObjectId(text.object);
      if (object === null)
        return { message: 'Paste an object’s link or 64-digit id from the Data page.' };
      return withChunks(draft, { object });
    }
    case 'download':
      return draft.download === null
        ? { message: 'Choose a job’s JSON download, or drop it here.' }
        : { items: draft.download.results.map(({ value }) => value) };
    case 'job':
    case 'failed':
    case 'results':
      if (!isHex64(text[kind]))
        return { message: 'The earlier job is unknown. Choose another input type.' };
      // The form shows which items are skipped.
      return kind === 'results'
        ? { results: text.results, failed: 'skip' }
        : { job: text[kind], failed: kind === 'failed' };
  }
}

function withChunks<T extends object>(
  { split, chunkKiB }: InputDraft,
  from: T,
): (T & { chunkBytes: number | null }) | InvalidInput {
  if (split === 'lines') return { ...from, chunkBytes: null };
  const size = Number(chunkKiB);
  if (!Number.isInteger(size) || size < 1 || size > chunkKiBMax)
    return { message: `The chunk size must be a whole number of kB from 1 to ${chunkKiBMax}.` };
  return { ...from, chunkBytes: size * 1024 };
}

/** '0..1000', '0-1000', '0 to 1000' or '1000' as [first, end). */
export function rangeOf(text: string): readonly [number, number] | null {
  const match = /^\s*(?:(-?\d+)\s*(?:\.\.|–|-|to)\s*)?(-?\d+)\s*$/.exec(
    text.replaceAll(/(?<=\d)[_\u202f](?=\d)/g, ''),
  );
  if (match === null) return null;
  const range = [Number(match[1] ?? 0), Number(match[2])] as const;
  return range.every(Number.isSafeInteger) ? range : null;
}

/** The number of items; null if the input is missing, or has to be read first. */
export function itemCount(draft: InputDraft): number | null {
  if (draft.kind === 'table' && draft.missing.table === undefined) {
    // Avoids `validateInput`, which copies the file.
    const table = parsedTableOf(draft);
    return 'message' in table || table.questions.some(({ answered }) => !answered)
      ? null
      : table.dataRows;
  }
  const inputs = validateInput(draft);
  if ('file' in inputs && inputs.chunkBytes !== null)
    return Math.ceil(inputs.file.size / inputs.chunkBytes);
  if ('range' in inputs) return inputs.range[1] - inputs.range[0];
  return 'items' in inputs ? inputs.items.length : null;
}
