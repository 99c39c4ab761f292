// Writes CSV (RFC 4180) for spreadsheets, and guards against text being evaluated as a formula.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { isFile } from '../../../lib/encoding/file-values.ts';
import { guarded } from '../formula-guard.ts';
import { entriesOf, isTextMap, toText } from '../../values/write-json.ts';

/** With more keys than this, an object is written to one cell as JSON. */
const columnsMax = 64;

/** Adds the value's keys to `columns`. Null if a single column serves better. */
export function csvColumnsOf(value: unknown, columns: Set<string>): Set<string> | null {
  if (
    typeof value !== 'object' ||
    value === null ||
    Array.isArray(value) ||
    bytesIn(value) !== undefined ||
    isFile(value) ||
    (value instanceof Map && !isTextMap(value)) ||
    value instanceof Set ||
    value instanceof Date
  )
    return null;
  for (const [key] of entriesOf(value)) columns.add(key);
  return columns.size > columnsMax ? null : columns;
}

export interface CsvOptions {
  /** Prefixes text that a spreadsheet would evaluate with an apostrophe. Default: true. */
  readonly formulaGuard?: boolean | undefined;
  /** Gets each text that is prefixed. */
  readonly onGuard?: (text: string) => void;
}

export const csvLine = (cells: readonly unknown[], options: CsvOptions = {}) =>
  `${cells.map((value) => cell(value, options)).join(',')}\r\n`;

function cell(value: unknown, { formulaGuard = true, onGuard }: CsvOptions): string {
  const text = toText(value);
  const safe = formulaGuard ? guarded(text) : text;
  if (safe !== text) onGuard?.(text);
  return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
