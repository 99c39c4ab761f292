import { useEffect, useState } from 'react';
import type { Job, Span } from '../../../client/api/types.ts';
import type { TableLayout } from '../../../data/text/csv/result-columns.ts';
import { isFile } from '../../../kernel/lib/encoding/file-values.ts';
import { NumericColumns, columnRowsMax } from './numeric-columns.ts';
import { decidedRanges } from '../../../client/api/decided-ranges.ts';
import { countItems, subtract, union } from '../../../kernel/lib/collections/range-list.ts';

const perRead = 500;
/** A pause between reads that lets the page render. */
const yieldMs = 12;
const drawEveryMs = 300;

type Range = readonly [first: number, end: number];

export interface LoadedColumns {
  readonly columns: NumericColumns;
  /** Changes whenever the columns grow. */
  readonly version: number;
  /** All decided results are loaded, or the columns are full. */
  readonly all: boolean;
  readonly full: boolean;
}

/** Loads decided results into columns, page by page, while enabled. */
export class ColumnLoader {
  #columns: NumericColumns;
  #hasNumericInputs: boolean | undefined;
  #seen: readonly Range[] = [];
  #spans: readonly Span[] = [];
  #enabled = false;
  #busy = false;
  #version = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly job: Pick<Job, 'peek' | 'inputs'>,
    private readonly changed: (loaded: LoadedColumns) => void,
    private readonly layout?: TableLayout,
  ) {
    this.#columns = new NumericColumns(layout);
  }

  update(spans: readonly Span[], enabled: boolean): void {
    this.#spans = spans;
    this.#enabled = enabled;
    if (!enabled) {
      clearTimeout(this.#timer);
      return;
    }
    // Fewer decided items than were loaded: some are being recomputed.
    if (countItems(decidedRanges(spans)) < countItems(this.#seen)) {
      this.#columns = new NumericColumns(this.layout);
      this.#seen = [];
    }
    void this.#load();
  }

  state(): LoadedColumns {
    const full = this.#columns.size >= columnRowsMax;
    return {
      columns: this.#columns,
      version: this.#version,
      full,
      all: full || this.#missing() === undefined,
    };
  }

  #missing(): Range | undefined {
    return this.#columns.size >= columnRowsMax
      ? undefined
      : subtract(union(decidedRanges(this.#spans)), this.#seen)[0];
  }

  /** Files and text may be large, and have nothing to plot. */
  async #inputs(first: number, end: number): Promise<unknown[]> {
    this.#hasNumericInputs ??= (await this.job.inputs(first, 1)).some(
      (input) => typeof input !== 'string' && !isFile(input) && !(input instanceof Uint8Array),
    );
    return this.#hasNumericInputs ? this.job.inputs(first, end - first) : [];
  }

  async #load(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    clearTimeout(this.#timer);
    let drawnAt = 0;
    try {
      for (
        let next = this.#missing();
        next !== undefined && this.#enabled;
        next = this.#missing()
      ) {
        const [first, end] = [next[0], Math.min(next[1], next[0] + perRead)];
        const [results, inputs] = await Promise.all([
          this.job.peek(first, end - first),
          this.#inputs(first, end).catch(() => []),
        ]);
        // Unavailable results are retried later.
        if (results.length === 0) break;
        this.#columns.add(
          results,
          results.map(({ index }) => inputs[index - first]),
        );
        this.#seen = union([
          ...this.#seen,
          ...results.map(({ index }): Range => [index, index + 1]),
        ]);
        this.#version++;
        if (performance.now() - drawnAt > drawEveryMs) {
          drawnAt = performance.now();
          this.changed(this.state());
        }
        await new Promise((resolve) => setTimeout(resolve, yieldMs));
      }
    } catch {
      // The holders are offline; the timer below retries.
    } finally {
      this.#busy = false;
    }
    if (!this.#enabled) return;
    this.changed(this.state());
    if (this.#missing() !== undefined) this.#timer = setTimeout(() => void this.#load(), 2_000);
  }
}

/** Loads the decided results and their inputs into columns while `enabled`. */
export function useColumns(
  job: Job,
  spans: readonly Span[] | null,
  enabled: boolean,
  layout: TableLayout,
): LoadedColumns {
  const [loaded, setLoaded] = useState<LoadedColumns>(() => ({
    columns: new NumericColumns(),
    version: 0,
    all: false,
    full: false,
  }));
  const [loader] = useState(() => new ColumnLoader(job, setLoaded, layout));
  useEffect(() => {
    loader.update(spans ?? [], enabled && spans !== null);
    return () => loader.update(spans ?? [], false);
  }, [loader, spans, enabled]);
  return loaded;
}
