// A bounded cache of results and inputs for the results table. Rows are fetched when they become
// visible.
import { evictOldest } from '../../../kernel/lib/collections/evict-oldest.ts';
import type { Job, Result } from '../../../client/api/types.ts';
import {
  ResultColumns,
  type ResultColumn,
  type TableLayout,
} from '../../../data/text/csv/result-columns.ts';
import { resultRowOf, tableRowOf, type ResultRow } from './result-row.ts';

const fetchMax = 64;
/**
 * Unavailable rows are retried after this delay: a holder may return even though the job no longer
 * changes.
 */
const retryMs = 3_000;

export class RowCache {
  readonly #rows = new Map<number, ResultRow>();
  readonly #requestedAt = new Map<number, number>();
  readonly #listeners = new Set<() => void>();
  readonly #table: ResultColumns;
  #visible: readonly number[] = [];
  #busy = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly job: Pick<Job, 'peek' | 'inputs'>,
    layout?: TableLayout,
  ) {
    this.#table = new ResultColumns(layout);
  }

  get(index: number): ResultRow | undefined {
    return this.#rows.get(index);
  }

  get indices(): number[] {
    return [...this.#rows.keys()];
  }

  /** The input and value columns of the rows fetched so far. */
  get columns(): ResultColumn[] {
    return this.#table.list().filter(({ source }) => source !== 'meta');
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Fetches those of the visible items that are not cached. Replaces the previous request. */
  setVisible(indices: readonly number[]): void {
    this.#visible = indices;
    void this.#fetch();
  }

  /** Call when items were recomputed. */
  clear(): void {
    this.#rows.clear();
    this.#requestedAt.clear();
    void this.#fetch();
  }

  #next(): readonly [first: number, end: number] | undefined {
    const now = performance.now();
    const missing = this.#visible.filter(
      (index) =>
        !this.#rows.has(index) &&
        now - (this.#requestedAt.get(index) ?? Number.NEGATIVE_INFINITY) > retryMs,
    );
    if (missing.length === 0) return undefined;
    const first = Math.min(...missing);
    // Fetch adjacent missing items in the same request.
    const pending = new Set(missing);
    let end = first + 1;
    while (pending.has(end) && end - first < fetchMax) end++;
    return [first, end];
  }

  async #fetch(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    clearTimeout(this.#timer);
    try {
      for (let next = this.#next(); next !== undefined; next = this.#next()) {
        const [first, end] = next;
        for (let index = first; index < end; index++)
          this.#requestedAt.set(index, performance.now());
        const [results, inputs] = await Promise.all([
          this.job.peek(first, end - first).catch((): Result[] => []),
          this.job.inputs(first, end - first).catch((): unknown[] => []),
        ]);
        for (const result of results)
          this.#put(result.index, resultRowOf(result, inputs[result.index - first]));
        if (results.length > 0) this.#changed();
      }
    } finally {
      this.#busy = false;
    }
    if (this.#visible.some((index) => !this.#rows.has(index)))
      this.#timer = setTimeout(() => void this.#fetch(), retryMs);
  }

  #put(index: number, row: ResultRow): void {
    this.#rows.set(index, row);
    this.#table.add(tableRowOf(row));
    evictOldest(this.#rows, 4_000);
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}
