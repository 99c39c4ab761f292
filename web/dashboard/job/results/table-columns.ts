// The columns by which the page sorts, filters and plots a job's results.
import { itemField } from '../../../data/text/csv/input-fields.ts';
import {
  ResultColumns,
  type ResultColumn,
  type TableLayout,
  type TableRow,
} from '../../../data/text/csv/result-columns.ts';
import type { ShortRow } from './result-row.ts';

export interface Column {
  /** Unique among all columns of a job. */
  readonly id: string;
  readonly label: string;
  readonly source: ResultColumn['source'];
  /** Whether some cell is a number. */
  readonly isNumeric: boolean;
  cellOf(row: ShortRow): unknown;
  /** The cell as it was written in the input table, if that differs. */
  spellingOf?(row: ShortRow): string | undefined;
}

export const indexColumn: Column = {
  id: 'index',
  label: 'item',
  source: 'meta',
  isNumeric: true,
  cellOf: ({ result }) => result.index,
};

export const tookColumn: Column = {
  id: 'took',
  label: 'time taken, ms',
  source: 'meta',
  isNumeric: true,
  // A failure whose result is gone has no time.
  cellOf: ({ result }) => ('error' in result && result.tookMs === 0 ? undefined : result.tookMs),
};

export const errorColumn: Column = {
  id: 'error',
  label: 'error',
  source: 'meta',
  isNumeric: false,
  cellOf: ({ result }) =>
    'error' in result ? `${result.error.name}: ${result.error.message}` : undefined,
};

export const donorColumnId = 'by';

export function donorColumn(nameOf: (identity: string) => string): Column {
  const names = new Map<string, string>();
  return {
    id: donorColumnId,
    label: 'donor',
    source: 'meta',
    isNumeric: false,
    cellOf({ result: { by } }) {
      const [identity] = by;
      if (identity === undefined) return undefined;
      if (!names.has(identity)) names.set(identity, nameOf(identity));
      return names.get(identity);
    },
  };
}

const isNumber = (value: unknown) => typeof value === 'number' || typeof value === 'bigint';
/** Results that share a single column may have any number of keys between them. */
const partsMax = 256;

/** Infers the columns of the inputs and the values from the rows that are added to it. */
export class TableColumns {
  readonly #table: ResultColumns;
  readonly #numericInputs = new Set<string>();
  /** The keys or positions at which a value has a number. A value that is one has the key ''. */
  readonly #numericParts = new Map<string, string>();
  #hasBooleanValues = false;

  constructor(layout: TableLayout) {
    this.#table = new ResultColumns(layout);
  }

  add(whole: TableRow, { input, result }: ShortRow): void {
    this.#table.add(whole);
    for (const key in input.fields) if (isNumber(input.fields[key])) this.#numericInputs.add(key);
    if ('error' in result) return;
    const { value } = result;
    this.#hasBooleanValues ||= typeof value === 'boolean';
    if (isNumber(value)) this.#numericParts.set('', '');
    if (typeof value !== 'object' || value === null) return;
    for (const [key, part] of Object.entries(value))
      if (isNumber(part) && !this.#numericParts.has(key) && this.#numericParts.size < partsMax)
        this.#numericParts.set(key, Array.isArray(value) ? `[${key}]` : key);
  }

  /** The columns of the table. */
  list(): Column[] {
    return this.#table
      .list()
      .filter(({ source }) => source !== 'meta')
      .map((column): Column => {
        const { source, key, name } = column;
        const isInput = source === 'input';
        return {
          id: `${source} ${key}`,
          label: !isInput && key === '' ? 'Result' : isInput && key === itemField ? 'Input' : name,
          source,
          isNumeric: (isInput ? this.#numericInputs : this.#numericParts).has(key),
          cellOf: (row) => column.cellOf(row),
          ...(isInput && {
            spellingOf: ({ spellings }) =>
              spellings && Object.hasOwn(spellings, key) ? spellings[key] : undefined,
          }),
        };
      });
  }

  /** The numbers within results that share a single column, such as the members of a tuple. */
  parts(): Column[] {
    const whole = this.list().find(({ id }) => id === 'value ');
    if (whole === undefined) return [];
    return [...this.#numericParts]
      .filter(([key]) => key !== '')
      .map(([key, label]) => ({
        id: `part ${key}`,
        label,
        source: 'value',
        isNumeric: true,
        cellOf(row) {
          const value = whole.cellOf(row);
          const hasKey = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
          return hasKey ? Reflect.get(value, key) : undefined;
        },
      }));
  }

  /** The columns that can be plotted. A result that is true or false counts as 1 or 0. */
  plottable(): Column[] {
    return [...this.list(), ...this.parts()].filter(
      ({ id, isNumeric }) => isNumeric || (id === 'value ' && this.#hasBooleanValues),
    );
  }
}

/** NaN for a cell that cannot be plotted. */
export const numberIn = (cell: unknown): number =>
  isNumber(cell) || typeof cell === 'boolean' ? Number(cell) : Number.NaN;
