// Reads a job's items: all together, or in batches from a pipe.
import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import type { ResultsInput } from '../../client/api/types.ts';
import { LineReader } from '../../data/text/split-lines.ts';
import type { TableOptions } from '../../data/text/table/options.ts';
import { readUnambiguousTable, type Table } from '../../data/text/table/read-table.ts';
import { rowOf } from '../../data/values/table-row-codec.ts';
import type { ArgumentList, InputSpec } from '../commands/input-flags.ts';
import { refuseMisreadName, statOf, throwReadError, type InputFiles } from './input-files.ts';
import { LineBatcher } from './line-batcher.ts';
import { formatTableSummary, parseTableInput, readTableBytes } from './table-input.ts';

/** A string, or a file that is named by the whole argument. */
type Argument = string | File;

/** Whether the command uses the argument at `index`, of an item that has `count`. */
export type ArgumentTest = (index: number, count: number) => boolean;

/**
 * Items as they were read. Lines of JSON are parsed later, once it is known which encoding the site
 * supports.
 */
export type RawInputs =
  | ResultsInput
  | { readonly range: readonly [first: number, end: number] }
  | { readonly lines: readonly string[]; readonly are: 'json' | 'texts' }
  | { readonly table: Blob; readonly options: TableOptions; readonly columns: readonly string[] }
  | { readonly items: readonly (Argument | Readonly<Record<string, Argument>>)[] };

export interface ItemBatch {
  readonly inputs: RawInputs;
  readonly isEmpty: boolean;
  /** The input has ended. */
  readonly last: boolean;
}

export interface ItemSource {
  /**
   * Returns the available items once `settled` resolves, or earlier if the input ends.
   * @throws UsageError
   */
  take(settled: Promise<void>): Promise<ItemBatch>;
  /** How much of a file of lines is still to be taken; 0 if its size is unknown. */
  bytesLeft?(): number;
  /** The user's name for item `index`, if it has one. */
  nameOf(index: number): string | undefined;
  /** An item that has been taken, or a promise of it. Every input of `lull run` has this. */
  readonly itemAt?: ((index: number) => unknown) | undefined;
}

/**
 * `stdin` is read for '-'. `report` receives a summary of how a table was parsed, and `warn` what
 * was skipped or left as text. An argument that names a file stays a string unless it `isUsed`.
 */
export async function openItemSource(
  input: InputSpec,
  stdin: AsyncIterable<Uint8Array>,
  files: InputFiles,
  report: (message: string) => void,
  warn = report,
  isUsed: ArgumentTest = () => true,
): Promise<ItemSource> {
  if ('range' in input)
    return { ...singleBatch({ range: input.range }), itemAt: (index) => input.range[0] + index };
  if ('results' in input) return singleBatch(input);
  if ('table' in input) {
    const name = input.table === '-' ? 'The table' : input.table;
    const bytes = await readTableBytes(name, input.table, stdin);
    const table = await parseTableInput(name, bytes, input.options);
    report(formatTableSummary(name, table));
    for (const note of table.notes) warn(note);
    const columns = table.columns.map((column) => column.name);
    return tableSource(new Blob([bytes]), table.taken, columns);
  }
  if ('files' in input) {
    const items: File[] = [];
    const paths = new Set(input.files);
    const haveTwins = new Set([...paths].map((path) => basename(path))).size < paths.size;
    for (const file of input.files) items.push(await files.add(file, haveTwins));
    return singleBatch({ items }, input.files);
  }
  if ('lists' in input) {
    const lists = await Promise.all(input.lists.map((list) => readArgumentList(list, stdin)));
    const combined = combinations(zipLinked(lists, input.lists));
    const items = await argumentsIn(combined, files, input.colsep, isUsed);
    const names = combined.map((words) => words.join(' '));
    return { ...singleBatch({ items }, names), itemAt: (index) => items[index] };
  }
  const { lines, are } = input;
  const batcher = new LineBatcher(lines === '-' ? stdin : createReadStream(lines), are !== 'json');
  const names: string[] = [];
  const allItems: unknown[] = [];
  const file = lines === '-' || are === 'arguments' ? undefined : await statOf(lines);
  return {
    bytesLeft: () => (file?.isFile() ? Math.max(0, file.size - batcher.takenBytes) : 0),
    async take(settled) {
      const { lines: taken, last } = await batcher
        .take(settled)
        .catch((error: unknown) => throwReadError(error));
      const isEmpty = taken.length === 0;
      if (are !== 'arguments') return { inputs: { lines: taken, are }, isEmpty, last };
      names.push(...taken);
      const items = await argumentsIn(
        taken.map((line) => [line]),
        files,
        input.colsep,
        isUsed,
      );
      for (const item of items) allItems.push(item);
      return { inputs: { items }, isEmpty, last };
    },
    itemAt: (index) => allItems[index],
    nameOf: (index) => names[index],
  };
}

const singleBatch = (inputs: RawInputs, names: readonly string[] = []): ItemSource => ({
  take: async () => ({
    inputs,
    isEmpty: 'items' in inputs && inputs.items.length === 0,
    last: true,
  }),
  nameOf: (index) => names[index],
});

/** A parsed table is large and few commands need its rows, so it is read again for those. */
function tableSource(table: Blob, options: TableOptions, columns: readonly string[]): ItemSource {
  let parsed: Promise<Table> | undefined;
  const parse = async () =>
    readUnambiguousTable(new Uint8Array(await table.arrayBuffer()), options);
  return {
    ...singleBatch({ table, options, columns }),
    async itemAt(index) {
      const { lines, cellsAt } = await (parsed ??= parse());
      return rowOf(cellsAt(lines[index]!));
    },
  };
}

async function readArgumentList(
  list: ArgumentList,
  stdin: AsyncIterable<Uint8Array>,
): Promise<readonly string[]> {
  if ('words' in list) {
    for (const word of list.words) await refuseMisreadName(word);
    return list.words;
  }
  const reader = new LineReader();
  const words: string[] = [];
  try {
    for await (const chunk of list.file === '-' ? stdin : createReadStream(list.file))
      words.push(...reader.push(chunk as Uint8Array));
  } catch (error) {
    throwReadError(error, list.file);
  }
  return [...words, ...reader.end()];
}

type Rows = readonly (readonly string[])[];

/** Joins each linked list to the one before it. The shorter one sets the length. */
function zipLinked(lists: readonly (readonly string[])[], specs: readonly ArgumentList[]): Rows[] {
  const groups: Rows[] = [];
  for (const [at, words] of lists.entries()) {
    const before = specs[at]!.linked ? groups.pop() : undefined;
    groups.push(words.slice(0, before?.length).map((word, i) => [...(before?.[i] ?? []), word]));
  }
  return groups;
}

/** The last group changes fastest, as in GNU parallel. */
const combinations = (groups: readonly Rows[]): Rows =>
  groups.reduce(
    (before, group) => before.flatMap((row) => group.map((words) => [...row, ...words])),
    [[]],
  );

/** Trims ASCII white space, as GNU parallel does. An unmatched group of `colsep` is empty. */
const splitColumns = (text: string, colsep: RegExp): string[] =>
  text
    .split(colsep)
    .map((column: string | undefined) => (column ?? '').replaceAll(/^[\t-\r ]+|[\t-\r ]+$/g, ''));

/**
 * A used argument that names a file is that file. If an item can have several arguments, they are keyed
 * 1, 2 and so on.
 */
async function argumentsIn(
  rows: Rows,
  files: InputFiles,
  colsep: RegExp | undefined,
  isUsed: ArgumentTest,
) {
  const cache = new Map<string, Argument>();
  const argumentOf = async (word: string) =>
    (await statOf(word))?.isDirectory() === false ? files.add(word, true) : word;
  const items: (Argument | Record<string, Argument>)[] = [];
  for (const row of rows) {
    const words = colsep ? row.flatMap((text) => splitColumns(text, colsep)) : row;
    const values: Argument[] = [];
    for (const [at, word] of words.entries()) {
      const isRead = isUsed(at, words.length);
      if (isRead && !cache.has(word)) cache.set(word, await argumentOf(word));
      values.push(isRead ? cache.get(word)! : word);
    }
    items.push(
      words.length === 1 && !colsep
        ? values[0]!
        : Object.fromEntries(values.map((value, i) => [String(i + 1), value])),
    );
  }
  return items;
}
