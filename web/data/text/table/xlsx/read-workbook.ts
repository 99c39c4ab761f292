// Reads what the sheets of a workbook have in common: their list, strings and number formats.
import { TableError } from '../parse-grid.ts';
import { Archive } from './archive.ts';
import { builtInFormat, numberFormatter, type NumberFormatter } from './number-format.ts';
import { isTrue, type XmlElement } from './xml-elements.ts';

export interface SheetEntry {
  readonly name: string;
  readonly hidden: boolean;
  /** Absent for a chart, dialog or macro sheet. */
  readonly path: string | undefined;
}

export interface Workbook {
  readonly archive: Archive;
  readonly sheets: readonly SheetEntry[];
  readonly strings: readonly string[];
  /** By the index of a cell's style. */
  readonly formatters: readonly NumberFormatter[];
}

export function readWorkbook(bytes: Uint8Array): Workbook {
  const archive = new Archive(bytes);
  const main = archive.relationships('/').find(({ type }) => type === 'officeDocument')?.path;
  if (main?.endsWith('.bin') === true)
    throw new TableError('The .xlsb format is not supported. Save the workbook as .xlsx or CSV.');
  if (archive.has('/content.xml') && archive.has('/mimetype'))
    throw new TableError('The .ods format is not supported. Save the workbook as .xlsx or CSV.');
  const elements = main === undefined ? [] : [...archive.elements(main, 'workbookPr', 'sheets')];
  if (main === undefined || elements.length === 0)
    throw new TableError(
      'The file is a ZIP archive, but not an .xlsx workbook. Unpack it, or save the sheet as .xlsx or CSV.',
    );

  const parts = archive.relationships(main);
  const optionalPart = (type: string, ...names: string[]) => {
    const part = parts.find((each) => each.type === type && archive.has(each.path));
    return part === undefined ? [] : archive.elements(part.path, ...names);
  };
  const sheets = listed(elements, 'sheets').map(({ name = '', state = '', ...others }) => {
    const id = Object.entries(others).find(([key]) => key.endsWith(':id'))?.[1] ?? '';
    const part = parts.find((each) => each.id === id);
    const hidden = /hidden/i.test(state);
    // Excel lists old macro modules as sheets without an id.
    if (part === undefined && id !== '') throw new Error(`sheet "${name}" is missing`);
    return { name, hidden, path: part?.type === 'worksheet' ? part.path : undefined };
  });
  const is1904 = elements.some(({ attributes: { date1904 } }) => isTrue(date1904));
  const styles = [...optionalPart('styles', 'numFmts', 'cellXfs')];
  const custom = new Map(
    listed(styles, 'numFmts').map(({ numFmtId, formatCode }) => [numFmtId, formatCode]),
  );
  return {
    archive,
    sheets,
    strings: Array.from(optionalPart('sharedStrings', 'si'), plainText),
    formatters: listed(styles, 'cellXfs').map(({ numFmtId }) =>
      numberFormatter(custom.get(numFmtId) ?? builtInFormat(Number(numFmtId)), is1904),
    ),
  };
}

/** The attributes of each entry in a list such as <sheets>. */
const listed = (elements: readonly XmlElement[], list: string) =>
  elements.find(({ name }) => name === list)?.children.map(({ attributes }) => attributes) ?? [];

/** Joins the runs of rich text, without their phonetic guides. */
export const plainText = ({ children }: XmlElement): string =>
  children
    .map((child) =>
      child.name === 't' ? unescaped(child.text) : child.name === 'r' ? plainText(child) : '',
    )
    .join('');

/** Characters that XML cannot hold are written as _x000D_. */
export const unescaped = (text: string): string =>
  text.replaceAll(/_x([\dA-Fa-f]{4})_/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
