// The schema that validates `TableOptions` from untrusted callers.
import * as v from 'valibot';
import type { TableOptions } from './options.ts';
import { separators } from './separators.ts';

const rowMessage = 'A row number must be an integer, counted as in a spreadsheet.';
const row = v.pipe(v.number(rowMessage), v.safeInteger(rowMessage), v.minValue(0, rowMessage));

export const tableOptionsEntries = {
  encoding: v.optional(v.pipe(v.string(), v.maxLength(40))),
  sheet: v.optional(v.string('"sheet" must be the name of a sheet.')),
  separator: v.optional(
    v.picklist(
      separators,
      'The separator of a table must be ",", ";", "|", a tab, a space or "none".',
    ),
  ),
  quote: v.optional(v.picklist(['double', 'none'], '"quote" must be "double" or "none".')),
  fill: v.optional(v.boolean('"fill" must be true or false.')),
  decimal: v.optional(v.picklist(['.', ','], 'The decimal sign of a table must be "." or ",".')),
  header: v.optional(row),
  skip: v.optional(
    v.union([v.array(row), v.literal('none')], '"skip" must be a list of row numbers, or "none".'),
  ),
  types: v.optional(
    v.record(
      v.string(),
      v.picklist(
        ['number', 'text', 'boolean'],
        'A column type must be "number", "text" or "boolean".',
      ),
    ),
  ),
} satisfies Record<keyof TableOptions, v.GenericSchema>;
