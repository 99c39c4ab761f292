// Parses the flags that select the items of `lull map` and `lull run`.
import type { ResultsInput } from '../../client/api/types.ts';
import { separatorNames, separators } from '../../data/text/table/separators.ts';
import type { ColumnType, TableOptions } from '../../data/text/table/options.ts';
import { isHex64 } from '../../lib/ids.ts';
import {
  flagName,
  parseIntegerArgument,
  UsageError,
  type Flags,
  type Invocation,
} from './definition.ts';
import { parseColsep } from './parallel-flags.ts';

/** A list of arguments for a command: inline, or one per line of a file. */
export type ArgumentList = ({ readonly words: readonly string[] } | { readonly file: string }) & {
  /** Paired with the list before it, argument by argument. */
  readonly linked: boolean;
};

export type InputSpec =
  /**
   * '-': standard input. With 'arguments', a line that names a file is that file, and any other is
   * a string.
   */
  | {
      readonly lines: string;
      readonly are: 'json' | 'texts' | 'arguments';
      readonly colsep?: RegExp;
    }
  | { readonly range: readonly [first: number, end: number] }
  /** '-': standard input. */
  | { readonly table: string; readonly options: TableOptions }
  | { readonly files: readonly string[] }
  | ResultsInput
  /** The Cartesian product of the lists. */
  | { readonly lists: readonly ArgumentList[]; readonly colsep?: RegExp };

export const inputFlags = {
  '--range <first..end>': 'One item per integer from first up to, but not including, end.',
  '--table <file>':
    'One item per row of a CSV, TSV or .xlsx file; "-" reads standard input. Reports how the table was parsed on standard error.',
};

export const resultsFlags = {
  '--results-of <job>': 'One item per result of an earlier job, once that job has ended.',
  '--skip-failed': 'With --results-of: leave out failed and missing items, and list them.',
};

export const tableFlags = {
  '--separator <separator>': 'Column separator: "," ";" "|" tab, space or none.',
  '--quote <double|none>': 'With "none", quotes are ordinary characters, and enclose no cells.',
  '--fill': 'Accept rows with too few cells, and take their last cells to be empty.',
  '--decimal <sign>': 'Decimal separator: "." or ",".',
  '--encoding <name>': 'Text encoding, such as windows-1252.',
  '--sheet <name>': 'Worksheet to read from an .xlsx file.',
  '--header <row>': 'Number of the header row, or "none".',
  '--skip <rows>':
    'Rows to skip below the header, such as 2,3. With "none", even empty rows are kept.',
  '--type <column=type>': 'Read a column as text, number or boolean. Repeatable.',
};

export function parseMapInput(raw: readonly string[], invocation: Invocation): InputSpec {
  const { flags, ignore } = invocation;
  const [file, more] = raw;
  const results = flags.last('results-of');
  if (results !== undefined) {
    const other = file ?? ['range', 'table'].find((name) => flags.has(name))?.replace(/^/, '--');
    if (other !== undefined)
      throw new UsageError(`Cannot read items from both ${other} and --results-of. Use only one.`);
    if (!isHex64(results)) throw new UsageError('--results-of needs a job id (64 hex digits).');
    ignore(['lines', 'files', ...Object.keys(tableFlags).map(flagName)], 'with --results-of');
    return { results, failed: flags.has('skip-failed') ? 'skip' : 'refuse' };
  }
  ignore(['skip-failed'], 'without --results-of');
  if (flags.has('files')) {
    if (file === undefined)
      throw new UsageError('--files needs at least one file: lull map job.mjs --files data/*.txt');
    ignore(['lines', 'range', 'table', ...Object.keys(tableFlags).map(flagName)], 'with --files');
    return { files: raw };
  }
  if (more !== undefined)
    throw new UsageError(
      `Unexpected argument "${more}": give one input file, or add --files to make each file an item.`,
    );
  const other = rangeOrTable(file, invocation);
  if (other !== undefined) ignore(['lines'], 'with --range or --table');
  return other ?? { lines: file ?? '-', are: flags.has('lines') ? 'texts' : 'json' };
}

export const isListSeparator = (word: string): boolean => /^:{3,4}\+?$/.test(word);

export function parseRunInput(invocation: Invocation): InputSpec {
  const { flags } = invocation;
  const words = [...flags.all('arg-file').flatMap((file) => ['::::', file]), ...invocation.lists];
  const colsep = parseColsep(flags);
  const other = rangeOrTable(words[0], invocation);
  if (other !== undefined && colsep !== undefined)
    throw new UsageError(
      '--colsep cannot be used with --range, or --table, which has --separator.',
    );
  if (other !== undefined) return other;
  const split = colsep && { colsep };
  return words.length === 0
    ? { lines: '-', are: 'arguments', ...split }
    : { lists: listsIn(words), ...split };
}

/** Each ::: starts a new list, and so does each file after ::::. */
function listsIn(words: readonly string[]): ArgumentList[] {
  const lists: (ArgumentList & { words?: string[] })[] = [];
  let [areFiles, linked] = [false, false];
  for (const word of words) {
    if (isListSeparator(word)) {
      [areFiles, linked] = [word.startsWith('::::'), word.endsWith('+')];
      if (!areFiles) lists.push({ words: [], linked });
    } else if (areFiles) lists.push({ file: word, linked });
    else lists.at(-1)!.words!.push(word);
  }
  return lists;
}

/** `otherInput`: the positional input, if there is one. */
function rangeOrTable(
  otherInput: string | undefined,
  { flags, ignore }: Invocation,
): InputSpec | undefined {
  const [range, table] = [flags.last('range'), flags.last('table')];
  const [first, second] = [otherInput, range && '--range', table && '--table'].filter(
    (source) => source !== undefined,
  );
  if (second !== undefined)
    throw new UsageError(`Cannot read items from both ${first} and ${second}. Use only one.`);
  if (table !== undefined) return { table, options: tableOptions(flags) };
  ignore(Object.keys(tableFlags).map(flagName), 'without --table');
  return range === undefined ? undefined : { range: rangeOf(range) };
}

function rangeOf(text: string): [number, number] {
  const [, first, end] = /^(-?\d+)\.\.(-?\d+)$/.exec(text) ?? [];
  if (first === undefined || end === undefined)
    throw new UsageError(`--range must look like 0..100, not "${text}".`);
  return [Number(first), Number(end)];
}

function tableOptions(flags: Flags): TableOptions {
  const [raw, quote, sheet, encoding, decimal, header, skip] = [
    'separator',
    'quote',
    'sheet',
    'encoding',
    'decimal',
    'header',
    'skip',
  ].map((name) => flags.last(name));
  const separator = separators.find((each) => each === raw || separatorNames[each] === raw);
  if (raw !== undefined && separator === undefined)
    throw new UsageError(`--separator must be "," ";" "|" tab, space or none, not "${raw}".`);
  if (quote !== undefined && quote !== 'double' && quote !== 'none')
    throw new UsageError(`--quote must be double or none, not "${quote}".`);
  if (decimal !== undefined && decimal !== '.' && decimal !== ',')
    throw new UsageError(`--decimal must be "." or ",", not "${decimal}".`);
  const types = flags.all('type').map((text) => {
    const [, name, kind] = /^(.+)=(number|text|boolean)$/.exec(text) ?? [];
    if (name === undefined)
      throw new UsageError(
        `--type must look like zip=text, size=number or done=boolean, not "${text}".`,
      );
    return [name, kind as ColumnType] as const;
  });
  return {
    ...(separator !== undefined && { separator }),
    ...(quote !== undefined && { quote }),
    ...(flags.has('fill') && { fill: true }),
    ...(sheet !== undefined && { sheet }),
    ...(encoding !== undefined && { encoding }),
    ...(decimal !== undefined && { decimal }),
    ...(header !== undefined && {
      header: header === 'none' ? 0 : parseIntegerArgument('--header', header, 0),
    }),
    ...(skip !== undefined && {
      skip:
        skip === 'none'
          ? skip
          : skip.split(',').map((row) => parseIntegerArgument('--skip', row, 1)),
    }),
    ...(types.length > 0 && { types: Object.fromEntries(types) }),
  };
}
