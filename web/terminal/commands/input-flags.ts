// Where the items of `lull map` and `lull run` come from.
import { separatorNames, separators } from '../../text/separators.ts';
import type { ColumnType, TableOptions } from '../../text/table-options.ts';
import { flagName, integerOf, UsageError, type Flags, type Invocation } from './definition.ts';

/** Arguments for a command: written where they are, or one per line of a file. */
export type Arguments = { readonly words: readonly string[] } | { readonly file: string };

export type Input =
  /** '-': standard input. 'arguments' are texts, and files where there is one of that name. */
  | { readonly lines: string; readonly are: 'json' | 'texts' | 'arguments' }
  | { readonly range: readonly [first: number, end: number] }
  /** '-': standard input. */
  | { readonly table: string; readonly options: TableOptions }
  | { readonly files: readonly string[] }
  /** One of each, in every combination. */
  | { readonly lists: readonly Arguments[] };

export const inputFlags = {
  '--range <first..end>': 'The integers from first up to, but not including, end.',
  '--table <file>': 'Each row of a CSV, TSV or .xlsx file; "-" is standard input. Standard error reports how it was read.',
};

export const tableFlags = {
  '--separator <separator>': 'One of , ; | tab, space and none.',
  '--decimal <sign>': 'The decimal sign: . or ,',
  '--encoding <name>': 'Such as windows-1252.',
  '--sheet <name>': 'The sheet of a workbook.',
  '--header <row>': 'The row with the column names, or none.',
  '--skip <rows>': 'Rows below the header that are not data, such as 2,3. With none, even empty rows are kept.',
  '--type <column=type>': 'Read a column as text, number or boolean. Repeatable.',
};

export function mapInput(given: readonly string[], invocation: Invocation): Input {
  const { flags, ignore } = invocation;
  const [file, more] = given;
  if (flags.has('files')) {
    if (file === undefined) throw new UsageError('--files needs at least one file: lull map job.mjs --files data/*.txt');
    ignore(['lines', 'range', 'table', ...Object.keys(tableFlags).map(flagName)], 'with --files');
    return { files: given };
  }
  if (more !== undefined)
    throw new UsageError(`Unexpected argument "${more}": give one input file, or add --files to make each file an item.`);
  const other = rangeOrTable(file, invocation);
  if (other !== undefined) ignore(['lines'], 'with --range or --table');
  return other ?? { lines: file ?? '-', are: flags.has('lines') ? 'texts' : 'json' };
}

/** Each ::: begins a list of its own, and so does each file after ::::. */
export function runInput(invocation: Invocation): Input {
  const other = rangeOrTable(invocation.lists[0], invocation);
  if (invocation.lists.length === 0) return other ?? { lines: '-', are: 'arguments' };
  const lists: (Arguments & { words?: string[] })[] = [];
  let areFiles = false;
  for (const word of invocation.lists) {
    if (word === ':::' || word === '::::') {
      areFiles = word === '::::';
      if (!areFiles) lists.push({ words: [] });
    } else if (areFiles) lists.push({ file: word });
    else lists.at(-1)!.words!.push(word);
  }
  return { lists };
}

/** `given`: what else there is for input. */
function rangeOrTable(given: string | undefined, { flags, ignore }: Invocation): Input | undefined {
  const [range, table] = [flags.last('range'), flags.last('table')];
  const [first, second] = [given, range && '--range', table && '--table'].filter((source) => source !== undefined);
  if (second !== undefined) throw new UsageError(`The items come from ${first} or from ${second}, not from both.`);
  if (table !== undefined) return { table, options: tableOptions(flags) };
  ignore(Object.keys(tableFlags).map(flagName), 'without --table');
  return range === undefined ? undefined : { range: rangeOf(range) };
}

function rangeOf(text: string): [number, number] {
  const [, first, end] = /^(-?\d+)\.\.(-?\d+)$/.exec(text) ?? [];
  if (first === undefined || end === undefined) throw new UsageError(`--range is written as 0..100, not "${text}".`);
  return [Number(first), Number(end)];
}

function tableOptions(flags: Flags): TableOptions {
  const [given, sheet, encoding, decimal, header, skip] = ['separator', 'sheet', 'encoding', 'decimal', 'header', 'skip'].map((name) =>
    flags.last(name),
  );
  const separator = separators.find((each) => each === given || separatorNames[each] === given);
  if (given !== undefined && separator === undefined)
    throw new UsageError(`--separator must be one of , ; | tab, space and none, not "${given}".`);
  if (decimal !== undefined && decimal !== '.' && decimal !== ',') throw new UsageError(`--decimal must be . or , and not "${decimal}".`);
  const types = flags.all('type').map((text) => {
    const [, name, kind] = /^(.+)=(number|text|boolean)$/.exec(text) ?? [];
    if (name === undefined) throw new UsageError(`--type is written as zip=text, size=number or done=boolean, not "${text}".`);
    return [name, kind as ColumnType] as const;
  });
  return {
    ...(separator !== undefined && { separator }),
    ...(sheet !== undefined && { sheet }),
    ...(encoding !== undefined && { encoding }),
    ...(decimal !== undefined && { decimal }),
    ...(header !== undefined && { header: header === 'none' ? 0 : integerOf('--header', header, 0) }),
    ...(skip !== undefined && { skip: skip === 'none' ? skip : skip.split(',').map((row) => integerOf('--skip', row, 1)) }),
    ...(types.length > 0 && { types: Object.fromEntries(types) }),
  };
}
