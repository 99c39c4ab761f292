// Opens a file or a string as a grid of cells, detecting its format, encoding and separator.
import { binaryFormatOf } from '../file-format.ts';
import type { Separator } from './separators.ts';
import type { TableOptions } from './options.ts';
import {
  parseGrid,
  parseUnquotedGrid,
  TableError,
  tableText,
  type OpenedTable,
} from './parse-grid.ts';
import { malformedQuoteQuestion, swallowedRowsQuestion } from './detect/stray-quotes.ts';
import { detectSeparator } from './detect/separator.ts';
import type { TableQuestion } from './table-question.ts';
import { isWorkbook, tableSizeError } from './size-limit.ts';

const compoundFileSignature = [0xd0, 0xcf, 0x11, 0xe0];

/** Delimited text, or an .xlsx workbook, whose reader is loaded on demand. @throws TableError */
export async function openTable(
  source: Uint8Array | string,
  options: TableOptions,
): Promise<OpenedTable> {
  return isWorkbook(source)
    ? (await import('./workbook.ts')).openWorkbook(source, options.sheet)
    : openText(source, options);
}

/** @throws TableError */
export function openText(source: Uint8Array | string, options: TableOptions): OpenedTable {
  if (typeof source !== 'string' && compoundFileSignature.every((byte, i) => source[i] === byte))
    throw new TableError(
      new TextDecoder('utf-16le').decode(source).includes('EncryptedPackage')
        ? 'The workbook is encrypted. Save a copy without a password.'
        : 'The old .xls format is not supported. Save the workbook as .xlsx or CSV.',
    );
  const format = typeof source === 'string' ? undefined : binaryFormatOf(source);
  if (format !== undefined)
    throw new TableError(
      `The file is ${format}, but a table must be CSV, TSV or .xlsx. ${format.endsWith('archive') ? 'Unpack it first.' : 'Convert it, or use it as a file.'}`,
    );
  const tooLarge = tableSizeError(source.length, source);
  if (tooLarge !== undefined) throw new TableError(tooLarge);
  if (options.sheet !== undefined)
    throw new TableError(
      'The table is not an .xlsx workbook, so it has no sheets. Remove the sheet option.',
    );
  const { text: fullText, encoding, readings } = tableText(source, options.encoding);
  // Excel's way to declare the separator.
  const declared = /^sep=([\t|;,])\n/.exec(fullText);
  const text = fullText.slice(declared?.[0].length);
  const detected =
    declared === null ? detectSeparator(text) : { separator: declared[1] as Separator };
  const separator = options.separator ?? detected.separator;
  const whichEncoding: TableQuestion = {
    option: 'encoding',
    message: 'The encoding of the file is unknown. Which words look right?',
    choices: readings.map(({ encoding: value, words }) => ({ value, words })),
  };
  const { quote = 'double' } = options;
  const { grid, malformed } = parseGrid(text, separator);
  const whichQuotes = malformed
    ? malformedQuoteQuestion({ ...malformed, line: malformed.line + (declared ? 1 : 0) })
    : swallowedRowsQuestion(grid, separator);
  if (malformed && quote === 'double') throw new TableError(whichQuotes!.message, whichQuotes);
  return {
    grid: quote === 'none' ? parseUnquotedGrid(text, separator) : grid,
    format: { encoding, separator, quote },
    questions: [readings.length > 0 ? whichEncoding : undefined, detected.question, whichQuotes],
    notes: detected.note === undefined || options.separator !== undefined ? [] : [detected.note],
  };
}
