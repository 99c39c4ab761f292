// Finds rows with too few cells. Some programs omit the empty cells at the end of a row, but if a
// cell in its middle is missing, all later values are in the wrong columns.
import { rowExcerpt, rowList } from '../note-format.ts';
import { filledCount, type Cells } from '../parse-grid.ts';
import type { TableQuestion } from '../table-question.ts';
import type { ColumnPosition } from './header.ts';

/**
 * @param rows the data rows, from 0
 * @param headings the cells of the header, if there is one
 */
export function shortRowsQuestion(
  cells: Cells,
  rows: readonly number[],
  headings: readonly string[],
  columns: readonly ColumnPosition[],
): TableQuestion | undefined {
  const needed = (columns.at(-1)?.at ?? -1) + 1;
  if (headings.length > 0 && headings.length < needed)
    return question(
      `The rows have ${needed} cells, but the header has only ${headings.length}. Correct it, unless only the last columns lack names.`,
      'The last columns have no names',
    );
  // Where lines end with a separator, a complete row has one cell more than there are columns.
  const endsWithSeparator =
    rows.filter((i) => cells[i]!.length >= headings.length).length * 2 > rows.length;
  const width = endsWithSeparator ? Math.max(needed, headings.length) : needed;
  const short = rows.filter((i) => cells[i]!.length < width && filledCount(cells[i]!) > 0);
  const [first, ...others] = short;
  if (first === undefined) return undefined;
  const likewise = others.length === 0 ? '' : `; likewise ${rowList(others)}`;
  return question(
    `Row ${first + 1} (${rowExcerpt(cells[first]!)}) has only ${cells[first]!.length} of ${width} cells${likewise}. Correct or skip such rows, unless only their last cells are missing.`,
    'The last cells are empty',
  );
}

const question = (message: string, words: string): TableQuestion => ({
  option: 'fill',
  message,
  choices: [{ value: true, words }],
});
