// Builds workbooks from raw XML, so that tests can imitate any program that writes them.
import { strToU8, zipSync } from 'fflate';

const relationships = (parts: readonly (readonly [type: string, path: string])[]) =>
  `<Relationships>${parts.map(([type, path], i) => `<Relationship Id="r${i}" Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/${type}" Target="${path}"/>`).join('')}</Relationships>`;

/** The parts of a workbook whose sheet "Data" has the header "x" and then `rows`. */
export function workbookParts(
  rows: string,
  { format = 'General', otherSheet = 'worksheet' } = {},
): Record<string, string> {
  return {
    '_rels/.rels': relationships([['officeDocument', 'xl/workbook.xml']]),
    'xl/_rels/workbook.xml.rels': relationships([
      [otherSheet, 'other.xml'],
      ['worksheet', '/xl/data.xml'],
      ['sharedStrings', 'sharedStrings.xml'],
      ['styles', 'styles.xml'],
    ]),
    'xl/workbook.xml':
      '<workbook><sheets><sheet name="Other" r:id="r0"/><sheet name="Data" r:id="r1"/></sheets></workbook>',
    'xl/sharedStrings.xml': '<sst><si><t>x</t></si></sst>',
    'xl/styles.xml': `<styleSheet><numFmts><numFmt numFmtId="164" formatCode='${format}'/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/></cellXfs></styleSheet>`,
    'xl/other.xml': `<${otherSheet}/>`,
    'xl/data.xml': `<worksheet><sheetData><row><c t="s"><v>0</v></c></row>${rows}</sheetData></worksheet>`,
  };
}

/** Uncompressed, so that a test can find and damage a value. */
export const zipped = (parts: Readonly<Record<string, string | Uint8Array>>): Uint8Array =>
  zipSync(
    Object.fromEntries(
      Object.entries(parts).map(([path, part]) => [
        path,
        typeof part === 'string' ? strToU8(part) : part,
      ]),
    ),
    { level: 0 },
  );
