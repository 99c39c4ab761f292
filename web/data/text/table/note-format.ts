// Wording shared by the notes and questions about a table. Their length is bounded, whatever the
// table holds.

const excerptCharsMax = 40;
const listedMax = 5;
const notesMax = 12;

/** Quoted, shortened, and without control characters. */
export const excerpt = (text: string): string =>
  `"${text.slice(0, excerptCharsMax).replaceAll(/[\p{Cc}\p{Cs}]/gu, ' ')}${text.length > excerptCharsMax ? '…' : ''}"`;

export const rowExcerpt = (row: readonly string[]): string =>
  excerpt(row.filter((cell) => cell !== '').join(', '));

/** "row 2", or "rows 2, 3". @param rows from 0 */
export function rowList(rows: readonly number[]): string {
  const numbers = rows.slice(0, listedMax).map((row) => row + 1);
  return `${rows.length === 1 ? 'row' : 'rows'} ${numbers.join(', ')}${rows.length > listedMax ? ` and ${rows.length - listedMax} more` : ''}`;
}

export const limitNotes = (notes: readonly string[]): readonly string[] =>
  notes.length <= notesMax
    ? notes
    : [...notes.slice(0, notesMax - 1), `${notes.length - notesMax + 1} more notes are not shown.`];
