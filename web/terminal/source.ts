// Reads a job's items: all together, or in batches from a pipe.
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { LineReader } from '../text/lines.ts';
import type { TableOptions } from '../text/table-options.ts';
import type { Arguments, Input } from './commands/input-flags.ts';
import { asUsage, type GivenFiles } from './given-files.ts';
import { GatheredLines } from './input.ts';
import { takenFor, tableIn } from './table-input.ts';

/** A string or a file. */
type Argument = string | File;

/** Items as they were read. Lines of JSON are parsed later, once it is known which encoding the site supports. */
export type Given =
  | { readonly range: readonly [first: number, end: number] }
  | { readonly lines: readonly string[]; readonly are: 'json' | 'texts' }
  | { readonly table: Blob; readonly options: TableOptions; readonly columns: readonly string[] }
  | { readonly items: readonly (Argument | Readonly<Record<string, Argument>>)[] };

export interface Batch {
  readonly given: Given;
  readonly isEmpty: boolean;
  /** The input has ended. */
  readonly last: boolean;
}

export interface Source {
  /** Returns the available items once `settled` resolves, or earlier if the input ends. @throws UsageError */
  take(settled: Promise<void>): Promise<Batch>;
  /** The user's name for item `index`, if it has one. */
  nameOf(index: number): string | undefined;
}

/** `stdin` is read for '-'. `report` receives a summary of how a table was parsed, and `warn` what was skipped or left as text. */
export async function sourceOf(
  input: Input,
  stdin: AsyncIterable<Uint8Array>,
  files: GivenFiles,
  say: (sentence: string) => void,
  warn = say,
): Promise<Source> {
  if ('range' in input) return whole({ range: input.range });
  if ('table' in input) {
    const isPiped = input.table === '-';
    const bytes = await buffer(isPiped ? stdin : createReadStream(input.table)).catch((error: unknown) => asUsage(error, input.table));
    const name = isPiped ? 'The table' : input.table;
    const table = await tableIn(name, bytes, input.options);
    say(takenFor(name, table));
    for (const note of table.notes) warn(note);
    return whole({
      table: new Blob([bytes]),
      options: table.taken,
      columns: table.columns.map((column) => column.name),
    });
  }
  if ('files' in input) {
    const items: File[] = [];
    for (const file of input.files) items.push(await files.add(file));
    return whole({ items }, input.files);
  }
  if ('lists' in input) {
    const lists = await Promise.all(input.lists.map((list) => wordsOf(list, stdin)));
    const combined = combinations(lists);
    const items = await argumentsIn(combined, files);
    return whole(
      { items },
      combined.map((words) => words.join(' ')),
    );
  }
  const { lines, are } = input;
  const gathered = new GatheredLines(lines === '-' ? stdin : createReadStream(lines), are !== 'json');
  const names: string[] = [];
  return {
    async take(settled) {
      const { lines: taken, last } = await gathered.take(settled).catch((error: unknown) => asUsage(error));
      const isEmpty = taken.length === 0;
      if (are !== 'arguments') return { given: { lines: taken, are }, isEmpty, last };
      names.push(...taken);
      const items = await argumentsIn(
        taken.map((line) => [line]),
        files,
      );
      return { given: { items }, isEmpty, last };
    },
    nameOf: (index) => names[index],
  };
}

const whole = (given: Given, names: readonly string[] = []): Source => ({
  take: async () => ({ given, isEmpty: 'items' in given && given.items.length === 0, last: true }),
  nameOf: (index) => names[index],
});

async function wordsOf(list: Arguments, stdin: AsyncIterable<Uint8Array>): Promise<readonly string[]> {
  if ('words' in list) return list.words;
  const reader = new LineReader();
  const words: string[] = [];
  try {
    for await (const chunk of list.file === '-' ? stdin : createReadStream(list.file)) words.push(...reader.push(chunk as Uint8Array));
  } catch (error) {
    asUsage(error, list.file);
  }
  return [...words, ...reader.end()];
}

/** The last list changes fastest, as in GNU parallel. */
const combinations = (lists: readonly (readonly string[])[]): string[][] =>
  lists.reduce<string[][]>((before, words) => before.flatMap((row) => words.map((word) => [...row, word])), [[]]);

/** An argument that names a file is that file. If an item has several arguments, they are keyed 1, 2 and so on. */
async function argumentsIn(rows: readonly (readonly string[])[], files: GivenFiles) {
  const known = new Map<string, Argument>();
  const items: (Argument | Record<string, Argument>)[] = [];
  for (const words of rows) {
    for (const word of words) if (!known.has(word)) known.set(word, (await isFile(word)) ? await files.add(word) : word);
    items.push(words.length === 1 ? known.get(words[0]!)! : Object.fromEntries(words.map((word, i) => [String(i + 1), known.get(word)!])));
  }
  return items;
}

const isFile = (word: string): Promise<boolean> =>
  stat(word).then(
    (found) => !found.isDirectory(),
    () => false,
  );
