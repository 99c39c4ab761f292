// Decides what becomes of the user's choices for a table when its text changes.
import type { TableOptions } from '../../../data/text/table/options.ts';

interface Difference {
  /** The length of the common start. */
  readonly at: number;
  readonly removed: number;
  readonly added: number;
}

function differenceOf(before: ArrayLike<string>, after: ArrayLike<string>): Difference {
  const shorter = Math.min(before.length, after.length);
  let [at, end] = [0, 0];
  while (at < shorter && before[at] === after[at]) at++;
  while (at + end < shorter && before[before.length - 1 - end] === after[after.length - 1 - end])
    end++;
  return { at, removed: before.length - at - end, added: after.length - at - end };
}

/** A quoted cell may have line breaks. */
const rowsOf = (text: string, { quote }: TableOptions) =>
  (quote === 'none'
    ? text
    : text.replaceAll(/(?<=^|[,;\t|])"[^"]*(?:""[^"]*)*"/gm, (cell) => cell.replaceAll('\n', ' '))
  ).split('\n');

/**
 * Text that replaces several rows is a new table, and starts without choices. After a smaller edit
 * the choices stay, and those about rows move with their rows.
 */
export function optionsAfterEdit(
  before: string,
  after: string,
  options: TableOptions,
): TableOptions {
  if (Object.keys(options).length === 0) return options;
  const { at, removed, added } = differenceOf(before, after);
  const [old, typed] = [before.slice(at, at + removed), after.slice(at, at + added)];
  const isReplacement = removed > 0 && added > 0;
  const isNew = isReplacement && (old + typed).includes('\n');
  if (isNew || before.trim() === '' || after.trim() === '') return {};

  const rows = differenceOf(rowsOf(before, options), rowsOf(after, options));
  const isOverwritten = isReplacement && added > 1;
  /** Rows are numbered from 1. Undefined if the row is gone. */
  const moved = (row: number) => {
    if (row <= rows.at) return row;
    if (row > rows.at + rows.removed) return row + rows.added - rows.removed;
    return rows.removed === 1 && rows.added === 1 && !isOverwritten ? row : undefined;
  };
  const { header, skip } = options;
  return {
    ...options,
    ...(header !== undefined && { header: moved(header) }),
    ...(typeof skip === 'object' && { skip: skip.flatMap((row) => moved(row) ?? []) }),
  };
}
