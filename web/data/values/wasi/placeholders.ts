// Resolves a placeholder against an item: a column, or one of GNU parallel's replacement strings.
// To donors that predate those, each is a missing column, so they fail instead of misreading it.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { isFile } from '../../../lib/encoding/file-values.ts';
import type { TableCell } from '../table-cell.ts';
import { cellsOf } from '../table-row-codec.ts';
import { CommandLineError } from './command-line-parser.ts';

type Row = Readonly<Record<string, unknown>>;
type PathModifier = (path: string) => string;

interface Selection {
  /** Several for all arguments of an item, and none for a position after its last. */
  readonly values: readonly unknown[];
  readonly modify?: PathModifier | undefined;
}

const basename: PathModifier = (path) => path.slice(path.lastIndexOf('/') + 1);
const withoutExtension: PathModifier = (path) => path.replace(/\.[^/.]*$/, '');
const dirname: PathModifier = (path) =>
  path.replace(/\/*[^/]*\/*$/, '') || (path.startsWith('/') ? '/' : '.');

const modifiers: Readonly<Record<string, PathModifier>> = {
  '.': withoutExtension,
  '/': basename,
  '//': dirname,
  '/.': (path) => withoutExtension(basename(path)),
};

/** The job slot, Perl expressions, and the strings of --plus. */
const unsupported = /^(?:-?\d+\s*)?(?:[%#:].*|=.*=|\+[./]+|\/?\.{2,}|\/.+\/.*)$/s;

const isRow = (item: unknown): item is Row =>
  typeof item === 'object' && item !== null && !isFile(item) && bytesIn(item) === undefined;

export const hasColumn = (item: unknown, name: string): item is Row =>
  isRow(item) && Object.hasOwn(item, name);

/** `name` is null for `{}`, and `index` counts from 0. @throws CommandLineError */
export function resolvePlaceholder(name: string | null, item: unknown, index: number): Selection {
  if (name === null) return { values: [item] };
  if (hasColumn(item, name)) return { values: [valueIn(item, name)] };
  if (name === '#') return { values: [index + 1] };
  const [, source = '', suffix = ''] = /^(.*?)(\/[/.]?|\.)?$/s.exec(name)!;
  const modify = modifiers[suffix];
  if (source !== '' && hasColumn(item, source)) return { values: [valueIn(item, source)], modify };
  const all = argumentsOf(item);
  if (all !== undefined && /^(?:-?\d+)?$/.test(source)) {
    const position = Number(source);
    if (position === 0) return { values: all, modify };
    if (Math.abs(position) <= all.length)
      return { values: [all.at(position > 0 ? position - 1 : position)], modify };
    // The lines that --colsep splits may differ in length.
    if (position > 0 && isRow(item)) return { values: [] };
  }
  throw new CommandLineError(unresolvedMessage(name, item));
}

export function unresolvedMessage(name: string, item: unknown): string {
  const reason = unsupported.test(name)
    ? 'this replacement string of GNU parallel is not supported'
    : isRow(item)
      ? `the columns are ${Object.keys(item).slice(0, 20).join(', ')}`
      : 'the item is a single argument, not a table row';
  return `The command uses {${name}}, but ${reason}. Put literal braces in single quotes.`;
}

/** A row is a list of arguments only if its columns are 1, 2 and so on. */
function argumentsOf(item: unknown): unknown[] | undefined {
  if (!isRow(item)) return [item];
  const columns = Object.keys(item);
  return columns.length > 0 && columns.every((column, i) => column === String(i + 1))
    ? columns.map((column) => valueIn(item, column))
    : undefined;
}

function valueIn(row: Row, column: string): unknown {
  const cell = cellsOf(row)?.find((each) => each.column === column);
  return cell === undefined ? row[column] : argumentOf(cell);
}

/**
 * As written, except for numbers in a local notation: programs run in the C locale, where "0,5"
 * silently parses as 0.
 */
const argumentOf = ({ value, text }: TableCell): string =>
  Number.isFinite(value) && Number(text) !== value ? String(value) : text;
