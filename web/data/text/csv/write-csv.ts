// Writes CSV (RFC 4180) for spreadsheets, and guards against text being evaluated as a formula.
import { bytesIn } from '../../../kernel/lib/bytes/buffer-views.ts';
import { isFile } from '../../../kernel/lib/encoding/file-values.ts';
import { dateText } from '../../values/python/exact-date.ts';
import { guarded } from '../formula-guard.ts';
import { plainJsonReplacer } from '../json/plain-json.ts';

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
    value instanceof Map ||
    value instanceof Set ||
    value instanceof Date
  )
    return null;
  for (const key of Object.keys(value)) columns.add(key);
  return columns.size > columnsMax ? null : columns;
}

export interface CsvOptions {
  /** Prefixes text that a spreadsheet would evaluate with an apostrophe. Default: true. */
  readonly formulaGuard?: boolean | undefined;
}

export const csvLine = (cells: readonly unknown[], { formulaGuard = true }: CsvOptions = {}) =>
  `${cells.map((value) => cell(value, formulaGuard)).join(',')}\r\n`;

function withExactDates(
  this: Readonly<Record<string, unknown>>,
  key: string,
  value: unknown,
): unknown {
  // For a Date, `toJSON` has already turned `value` into a string.
  const original = this[key];
  return original instanceof Date ? dateText(original) : plainJsonReplacer(key, value);
}

function cell(value: unknown, formulaGuard: boolean): string {
  if (value === undefined || value === null) return '';
  // An invalid date becomes an empty cell, as it becomes null in JSON.
  const text =
    value instanceof Date
      ? (dateText(value) ?? '')
      : typeof value === 'object'
        ? JSON.stringify(value, withExactDates)
        : Object.is(value, -0)
          ? '-0'
          : String(value);
  const safe = formulaGuard ? guarded(text) : text;
  return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
