// Stores the numbers in results as typed columns, for plots, histograms and sorting. The values
// themselves are not retained.
import type { Result } from '../../../client/api/types.ts';
import { isRow } from '../../../data/text/csv/results-table.ts';

/** The maximum number of results. Each takes about 40 bytes, plus 8 per column. */
export const columnRowsMax = 200_000;
const keysMax = 16;
/**
 * Keys of the built-in columns, item index and duration. The leading space keeps them apart from
 * keys of values.
 */
export const itemKey = ' item';
export const tookKey = ' took';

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
  /** The first column that is in a result but not in its input: the default to plot. */
  firstComputed: string | undefined;
  readonly #index = new Uint32Array(columnRowsMax);
  readonly #took = new Float32Array(columnRowsMax);
  readonly #by = new Map<string, Float64Array>();

  /** Adds new results, and their inputs if those should be plottable. Returns how many fitted. */
  add(results: readonly Result[], inputs: readonly unknown[] = []): number {
    let taken = 0;
    for (const [i, result] of results.entries()) {
      if (this.size >= columnRowsMax) break;
      const row = this.size++;
      taken++;
      this.#index[row] = result.index;
      this.#took[row] = result.tookMs;
      if ('error' in result) continue;
      // The result's numbers come last, so they win if the input has the same key.
      const inputNumbers = isRow(inputs[i]) ? numbersIn(inputs[i]) : [];
      for (const [key, value] of [...inputNumbers, ...numbersIn(result.value)]) {
        let column = this.#by.get(key);
        if (column === undefined) {
          if (this.#by.size >= keysMax) continue;
          column = new Float64Array(columnRowsMax).fill(Number.NaN);
          this.#by.set(key, column);
          if (!inputNumbers.some(([name]) => name === key)) this.firstComputed ??= key;
        }
        column[row] = value;
      }
    }
    return taken;
  }

  /** The keys of the value columns, in order of appearance. */
  get keys(): readonly string[] {
    return [...this.#by.keys()];
  }

  has(key: string): boolean {
    return key === tookKey || key === itemKey || this.#by.has(key);
  }

  index(): Uint32Array {
    return this.#index.subarray(0, this.size);
  }

  /** NaN where a result lacks the number, and empty for an unknown key. `tookKey` is in ms. */
  column(key: string): Uint32Array | Float32Array | Float64Array {
    if (key === itemKey) return this.index();
    if (key === tookKey) return this.#took.subarray(0, this.size);
    return this.#by.get(key)?.subarray(0, this.size) ?? new Float64Array(0);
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
