// Detects the separator of a delimited text.
import { isNumeric } from '../parse-number.ts';
import { separatorNames, type Separator } from '../separators.ts';
import { hasRowNames, looksLikeHeader } from './header.ts';
import { excerpt } from '../note-format.ts';
import { sampleRows } from '../parse-grid.ts';
import type { TableQuestion } from '../table-question.ts';

interface Detection {
  readonly separator: Separator;
  readonly question?: TableQuestion;
  readonly note?: string;
}

const headChars = 256 * 1024;
/** On a tie the earlier wins, because text and decimal numbers often contain commas. */
const candidates = ['\t', '|', ';', ','] as const;
/** The default of R's write.table: quoted names, or a quoted row name, followed by a space. */
const quotedAndSpaced = /^"[^"\n]*"(?:(?: "[^"\n]*")+\n|\n"[^"\n]*" [^\s,;|])/;
const isBlank = (row: readonly string[]) => row.every((cell) => cell === '');
/** A comment, a code fence, or the top border of a database's output. */
const isPreamble = (row: readonly string[]) =>
  isBlank(row) || (row.length === 1 && /^(?:#|```|\+-)/.test(row[0]!));

export function detectSeparator(text: string): Detection {
  const head =
    text.length > headChars
      ? text.slice(0, text.lastIndexOf('\n', headChars) + 1 || headChars)
      : text;
  if (quotedAndSpaced.test(head)) return { separator: ' ' };
  const best = candidates
    .map((separator) => scored(head, separator))
    .sort((a, b) => b.agreement - a.agreement || b.split - a.split)[0]!;
  if (best.split === 0) return spacesOrOneColumn(head, text.includes(',') ? 'none' : ',');

  const { separator } = best;
  const [first, ...rest] = best.rows.slice(best.rows.findIndex((row) => !isPreamble(row)));
  const start = rest.findIndex((row) => row.length > 1);
  if (first!.length > 1) return { separator };

  // The first line has no separator: it is a title, or the name of the only column.
  const below = rest.slice(start).filter((row) => !isBlank(row));
  const isRegular =
    below.length > 1 && below.filter((row) => row.length > 1).length * 2 > below.length;
  const hasGap = start > 0 && isBlank(rest[start - 1]!);
  const isFromR =
    hasRowNames(
      first!,
      rest.filter((row) => !isBlank(row)),
    ) &&
    (separator === '\t' || /^"[^"\n]*"\n"/.test(head));
  const hasHeader = isRegular && looksLikeHeader(below[0]!, below.slice(1));
  if (isFromR || (isRegular && hasGap)) return { separator };
  const mayBeIds = separator === '|' && !first![0]!.includes(' ');
  if (hasHeader && !mayBeIds) return { separator };
  if (hasHeader || (isRegular && !mayBeIds)) return askSeparator(first![0]!, separator);
  return {
    separator: 'none',
    note: `Read as one column, ${excerpt(first![0]!)}, because the header has no ${separatorNames[separator]}.`,
  };
}

function scored(head: string, separator: Separator) {
  const rows = sampleRows(head, separator);
  const filled = rows.filter((row) => !isBlank(row));
  const widths = new Map<number, number>();
  for (const { length } of filled)
    if (length > 1) widths.set(length, (widths.get(length) ?? 0) + 1);
  const agreement = Math.max(0, ...widths.values()) / Math.max(1, filled.length);
  return { separator, rows, agreement, split: filled.filter((row) => row.length > 1).length };
}

/**
 * Unquoted text is never split at spaces without asking, and asked about only if that gives a
 * column of numbers.
 */
function spacesOrOneColumn(head: string, oneColumn: Separator): Detection {
  const [names = [], ...rows] = sampleRows(head, ' ').filter(
    (row) => !isBlank(row) && !row[0]!.startsWith('#'),
  );
  const width = rows[0]?.length ?? 0;
  const isGrid =
    names.length > 1 &&
    [0, 1].includes(width - names.length) &&
    rows.every((row) => row.length === width);
  if (isGrid && rows.some((row) => row.some(isNumeric))) return askSeparator(names.join(' '), ' ');
  // R's write.table(quote = FALSE): cells may be empty or contain spaces, and row names add a
  // field.
  const mayBeColumns =
    rows.some((row) => row.length > 1) &&
    (names.length > 1 || rows.every((row) => /^\d+$/.test(row[0]!) || isNumeric(row.at(-1)!)));
  const note = `Read as one column, ${excerpt(names.join(' '))}. If spaces separate the columns, set the separator to space.`;
  return { separator: oneColumn, ...(mayBeColumns && { note }) };
}

const askSeparator = (firstLine: string, separator: Separator): Detection => ({
  separator: 'none',
  question: {
    option: 'separator',
    message: `Is ${excerpt(firstLine)} the name of the only column?`,
    choices: [
      { value: 'none', words: 'Yes, each line is one cell' },
      { value: separator, words: `No, split the lines at each ${separatorNames[separator]}` },
    ],
  },
});
