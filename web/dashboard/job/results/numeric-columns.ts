// Stores the numbers in results as typed columns, for plots, histograms and sorting. The values
// themselves are not retained.
import type { Result } from '../../../client/api/types.ts';
import { withReturnedValue } from '../../../data/text/describe-call.ts';
import { itemField, shownInputOf } from '../../../data/text/csv/input-fields.ts';
import {
  ResultColumns,
  type ResultColumn,
  type TableLayout,
} from '../../../data/text/csv/result-columns.ts';

/** The maximum number of results. Each takes about 40 bytes, plus 8 per column. */
export const columnRowsMax = 200_000;
/** Of the inputs, and again of the values. */
const keysMax = 16;
/**
 * Keys of the built-in columns, item index and duration. The leading space keeps them apart from
 * keys of values.
 */
export const itemKey = ' item';
export const tookKey = ' took';
const inputKeyOf = (field: string) => ` input ${field}`;

export const keyOfColumn = ({ source, key }: ResultColumn): string =>
  source === 'input' ? inputKeyOf(key) : key;

const labels = new Map([
  ['', 'the result'],
  [inputKeyOf(itemField), 'the input'],
  [itemKey, 'item'],
  [tookKey, 'time taken, ms'],
]);

/** The numbers in a value, by key. A plain number has the key ''. */
export function numbersIn(value: unknown): readonly (readonly [key: string, value: number])[] {
  if (typeof value === 'number') return [['', value]];
  if (typeof value === 'boolean') return [['', value ? 1 : 0]];
  if (
    typeof value !== 'object' ||
    value === null ||
    ArrayBuffer.isView(value) ||
    value instanceof Date
  )
    return [];
  if (Array.isArray(value))
    return value
      .slice(0, keysMax)
      .flatMap((each, i) => (typeof each === 'number' ? [[`[${i}]`, each] as const] : []));
  return Object.entries(value)
    .slice(0, 64)
    .flatMap(([key, each]) => (typeof each === 'number' ? [[key, each] as const] : []));
}

export class NumericColumns {
  size = 0;
  readonly #index = new Uint32Array(columnRowsMax);
  readonly #took = new Float32Array(columnRowsMax);
  readonly #inputs = new Map<string, Float64Array>();
  readonly #values = new Map<string, Float64Array>();
  readonly #table: ResultColumns;
  /** The table's names, by key. */
  #names = new Map<string, string>();

  constructor(layout?: TableLayout) {
    this.#table = new ResultColumns(layout);
  }

  /** Adds new results with their inputs. Returns how many fitted. */
  add(results: readonly Result[], inputs: readonly unknown[] = []): number {
    const taken = results.slice(0, columnRowsMax - this.size);
    for (const [i, stored] of taken.entries()) {
      const result = withReturnedValue(inputs[i], stored);
      const row = this.size++;
      const input = shownInputOf(inputs[i]);
      this.#table.add({ input, result });
      this.#index[row] = result.index;
      this.#took[row] = result.tookMs;
      for (const [field, value] of numbersIn(input.fields))
        store(this.#inputs, inputKeyOf(field), row, value);
      if ('value' in result)
        for (const [key, value] of numbersIn(result.value)) store(this.#values, key, row, value);
    }
    const columns = this.#table.list().filter(({ source }) => source !== 'meta');
    this.#names = new Map(columns.map((column) => [keyOfColumn(column), column.name]));
    return taken.length;
  }

  /** The keys of the input columns, then of the computed ones. */
  get keys(): readonly string[] {
    return [
      ...[...this.#inputs.keys()].filter((key) => this.#names.has(key)),
      ...this.computedKeys,
    ];
  }

  /** Without those that only repeat an input column. */
  get computedKeys(): readonly string[] {
    return [...this.#values.keys()].filter(
      (key) => this.#names.has(key) || !this.#names.has(inputKeyOf(key)),
    );
  }

  nameOf(key: string): string {
    return labels.get(key) ?? this.#names.get(key) ?? key;
  }

  has(key: string): boolean {
    return key === tookKey || key === itemKey || this.#inputs.has(key) || this.#values.has(key);
  }

  index(): Uint32Array {
    return this.#index.subarray(0, this.size);
  }

  /** NaN where a result lacks the number, and empty for an unknown key. `tookKey` is in ms. */
  column(key: string): Uint32Array | Float32Array | Float64Array {
    if (key === itemKey) return this.index();
    if (key === tookKey) return this.#took.subarray(0, this.size);
    const column = this.#inputs.get(key) ?? this.#values.get(key);
    return column?.subarray(0, this.size) ?? new Float64Array(0);
  }

  /** Item indices sorted by a column. Items without a number come last in both directions. */
  order(key: string, descending: boolean): Uint32Array {
    const values = this.column(key);
    const index = this.index();
    const sign = descending ? -1 : 1;
    const rows = Uint32Array.from({ length: values.length }, (_, i) => i).sort((a, b) => {
      const [x, y] = [values[a]!, values[b]!];
      if (Number.isNaN(x) || Number.isNaN(y))
        return Number(Number.isNaN(x)) - Number(Number.isNaN(y)) || index[a]! - index[b]!;
      return sign * (x - y) || index[a]! - index[b]!;
    });
    return rows.map((row) => index[row]!);
  }

  /** The columns `x` and `ys`, sorted by `x`, for plotting. */
  points(
    x: string,
    ys: readonly string[],
  ): readonly [x: Float64Array, ys: readonly Float64Array[]] {
    const over = this.column(x);
    const rows = Uint32Array.from({ length: over.length }, (_, i) => i)
      .filter((row) => !Number.isNaN(over[row]!))
      .sort((a, b) => over[a]! - over[b]!);
    const taken = (values: ArrayLike<number>) => Float64Array.from(rows, (row) => values[row]!);
    return [taken(over), ys.map((y) => taken(this.column(y)))];
  }
}

function store(columns: Map<string, Float64Array>, key: string, row: number, value: number): void {
  if (!columns.has(key) && columns.size < keysMax)
    columns.set(key, new Float64Array(columnRowsMax).fill(Number.NaN));
  const column = columns.get(key);
  if (column !== undefined) column[row] = value;
}
