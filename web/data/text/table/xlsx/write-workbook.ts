// Writes a workbook of one sheet (ECMA-376). Each cell has a type, so text stays exactly as it is,
// and no spreadsheet takes it for a formula, a number or a date.
import { strToU8, Zip, ZipDeflate } from 'fflate';
import { toText } from '../../../values/write-json.ts';
import { columnName, sheetRowsMax } from './cell-address.ts';

/** Excel would cut a longer text. */
const cellCharsMax = 32_767;
const bufferedCharsMax = 128 * 1024;

const schemas = 'http://schemas.openxmlformats.org';
const relations = `${schemas}/officeDocument/2006/relationships`;
const main = `xmlns="${schemas}/spreadsheetml/2006/main"`;
const spreadsheet = 'application/vnd.openxmlformats-officedocument.spreadsheetml';

const relationships = (...parts: (readonly [type: string, path: string])[]) =>
  `<Relationships xmlns="${schemas}/package/2006/relationships">${parts.map(([type, path]) => `<Relationship Id="${type}" Type="${relations}/${type}" Target="${path}"/>`).join('')}</Relationships>`;
const override = (name: string, type: string) =>
  `<Override PartName="/xl/${name}.xml" ContentType="${spreadsheet}.${type}+xml"/>`;

const fixedParts = {
  '[Content_Types].xml': `<Types xmlns="${schemas}/package/2006/content-types"><Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/><Default Extension="xml" ContentType="application/xml"/>${override('workbook', 'sheet.main')}${override('worksheets/sheet1', 'worksheet')}${override('styles', 'styles')}</Types>`,
  '_rels/.rels': relationships(['officeDocument', 'xl/workbook.xml']),
  'xl/_rels/workbook.xml.rels': relationships(
    ['worksheet', 'worksheets/sheet1.xml'],
    ['styles', 'styles.xml'],
  ),
  'xl/workbook.xml': `<workbook ${main} xmlns:r="${relations}"><sheets><sheet name="Results" sheetId="1" r:id="worksheet"/></sheets></workbook>`,
  // Text has the second style, with which it stays text even after its cell has been edited.
  'xl/styles.xml': `<styleSheet ${main}><fonts><font><sz val="11"/><name val="Calibri"/></font></fonts><fills><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills><borders><border/></borders><cellStyleXfs><xf/></cellStyleXfs><cellXfs><xf xfId="0"/><xf xfId="0" quotePrefix="1"/></cellXfs><cellStyles><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`,
};

/**
 * Finite numbers and booleans keep their types. Any other value becomes the text that it has in a
 * CSV.
 * @throws RangeError if a spreadsheet cannot hold the rows
 */
export function* workbookChunks(
  rows: Iterable<readonly unknown[]>,
): Generator<Uint8Array<ArrayBuffer>> {
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  const zip = new Zip((error, chunk) => {
    if (error !== null) throw error;
    chunks.push(chunk as Uint8Array<ArrayBuffer>);
  });
  function* add(path: string, pieces: Iterable<string>) {
    const file = new ZipDeflate(path, { level: 1 });
    zip.add(file);
    let xml = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n';
    for (const piece of pieces) {
      xml += piece;
      if (xml.length < bufferedCharsMax) continue;
      file.push(strToU8(xml));
      xml = '';
      yield* chunks.splice(0);
    }
    file.push(strToU8(xml), true);
  }
  for (const [path, xml] of Object.entries(fixedParts)) yield* add(path, [xml]);
  yield* add('xl/worksheets/sheet1.xml', sheetXml(rows));
  zip.end();
  yield* chunks;
}

function* sheetXml(rows: Iterable<readonly unknown[]>): Generator<string> {
  yield `<worksheet ${main}><sheetData>`;
  let number = 0;
  for (const row of rows) {
    if (++number > sheetRowsMax)
      throw tooLarge(`A sheet holds at most ${sheetRowsMax.toLocaleString('en')} rows`);
    const cells = row.map((value, column) => cellXml(value, `${columnName(column)}${number}`));
    yield `<row r="${number}">${cells.join('')}</row>`;
  }
  yield '</sheetData></worksheet>';
}

function cellXml(value: unknown, address: string): string {
  if (typeof value === 'boolean') return `<c r="${address}" t="b"><v>${Number(value)}</v></c>`;
  if (Number.isFinite(value)) return `<c r="${address}"><v>${Number(value)}</v></c>`;
  const text = toText(value);
  if (text === '') return '';
  if (text.length > cellCharsMax)
    throw tooLarge(
      `Cell ${address} would have ${text.length.toLocaleString('en')} characters, and a spreadsheet allows ${cellCharsMax.toLocaleString('en')}`,
    );
  return `<c r="${address}" s="1" t="inlineStr"><is><t xml:space="preserve">${escaped(text)}</t></is></c>`;
}

const tooLarge = (cause: string) => new RangeError(`${cause}. Save the results as CSV or JSON.`);

/** XML cannot hold most control characters. The format has an escape for them, such as _x0007_. */
const escaped = (text: string): string =>
  text
    .replaceAll(
      /_(?=x[\dA-Fa-f]{4})|[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu,
      (char) => `_x${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}_`,
    )
    .replaceAll(/[&<>\r]/g, (char) => `&#${char.charCodeAt(0)};`);
