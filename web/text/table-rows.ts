// The cells of a table, before anybody asks what they mean.
import Papa from 'papaparse';
import { readingsOf, type Reading } from './code-pages.ts';
import { encodingOf, linesOf, NotTextError, textIn } from './lines.ts';
import { separators, type Separator } from './separators.ts';

/** A table that cannot be read. The message names the place and the cause. */
export class TableError extends Error {}

const headChars = 256 * 1024;

export interface TableText {
  readonly text: string;
  readonly encoding: string;
  /** What the text may be, where the file does not say which: `text` is the first of them unless one was said. */
  readonly readings: readonly Reading[];
}

/** @throws TableError */
export function tableText(source: Uint8Array | string, encoding: string | undefined): TableText {
  if (typeof source === 'string') return { text: linesOf(source).join('\n'), encoding: 'utf-8', readings: [] };
  const [first, second, third] = source;
  if ((first === 0x50 && second === 0x4b && third === 3) || (first === 0xd0 && second === 0xcf && third === 0x11))
    throw new TableError('This is a workbook of a spreadsheet, not a table as text. Open it there, and save the sheet as CSV.');
  try {
    const text = textIn(source, encoding);
    return {
      text,
      encoding: encoding ?? encodingOf(source),
      readings: encoding === undefined || encoding.startsWith('utf') ? [] : readingsOf(source),
    };
  } catch (error) {
    if (error instanceof RangeError) throw new TableError(`No browser knows the encoding "${encoding}".`);
    if (!(error instanceof NotTextError)) throw error;
    const readings = encoding === undefined ? readingsOf(source) : [];
    if (readings.length === 0) throw new TableError(error.message);
    return tableText(source, readings[0]!.encoding);
  }
}

/** The rows as a spreadsheet counts them, each cell without the spaces around it. @throws TableError */
export function cellsOf(given: string, wanted: Separator | undefined): { readonly cells: string[][]; readonly separator: Separator } {
  // Excel's own word for it.
  const said = /^sep=([\t|;,])\n/.exec(given);
  const text = withComposed(said === null ? given : given.slice(said[0].length));
  const separator = wanted ?? (said?.[1] as Separator | undefined) ?? separatorOf(text);
  const { data, errors } = parsed(text, separator);
  const wrong = errors.find(({ type }) => type === 'Quotes');
  if (wrong !== undefined) {
    const line = text.slice(0, wrong.index).split('\n').length + (said === null ? 0 : 1);
    throw new TableError(
      `Line ${line.toLocaleString('en')} has a cell that begins with a quote, and ${wrong.code === 'MissingQuotes' ? 'no quote ends it' : 'goes on after the quote that ends it'}. A quote inside of a cell is written twice.`,
    );
  }
  for (const row of data) for (let i = 0; i < row.length; i++) row[i] = row[i]!.trim();
  return { cells: data, separator };
}

function parsed(text: string, delimiter: Separator, preview = 0): Papa.ParseResult<string[]> {
  // Some programs write a space after each separator; a quote after it begins a cell all the same.
  const spaced = new RegExp(`"[^"]*"|([${delimiter}]) +(?=")`, 'g');
  const tight = text.includes(`${delimiter} "`) ? text.replaceAll(spaced, (found, before?: string) => before ?? found) : text;
  return Papa.parse<string[]>(tight, { delimiter, newline: '\n', preview });
}

/** The one that most rows agree on. */
function separatorOf(text: string): Separator {
  const head = text.length > headChars ? text.slice(0, text.lastIndexOf('\n', headChars) + 1 || headChars) : text;
  let best: { readonly separator: Separator; readonly share: number } = { separator: ',', share: 0 };
  for (const separator of separators) {
    const widths = new Map<number, number>();
    const rows = parsed(head, separator, 500).data.filter((row) => row.some((cell) => cell.trim() !== ''));
    for (const { length } of rows) if (length > 1) widths.set(length, (widths.get(length) ?? 0) + 1);
    const share = Math.max(0, ...widths.values()) / rows.length;
    if (share > best.share) best = { separator, share };
  }
  return best.separator;
}

/** macOS keeps accents apart from their letters: a column is found by its name either way. */
const withComposed = (text: string): string =>
  !/[\u0300-\u036f]/.test(text) ? text : text.replaceAll(/\p{L}[\u0300-\u036f]+/gu, (letter) => letter.normalize('NFC'));
