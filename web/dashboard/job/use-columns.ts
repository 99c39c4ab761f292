import { useEffect, useState } from 'react';
import type { Job, Span } from '../../sdk/types.ts';
import { Columns, columnsMax } from './columns.ts';
import { decidedRanges, itemsIn, unseen } from './decided.ts';

const perRead = 500;
/** A pause between reads that lets the page render. */
const breathMs = 12;
const drawEveryMs = 300;

type Range = readonly [first: number, end: number];

export interface Loaded {
  readonly columns: Columns;
  /** Changes whenever the columns grow. */
  readonly version: number;
  /** All decided results are loaded, or the columns are full. */
  readonly all: boolean;
  readonly full: boolean;
}

/** Loads decided results into columns, page by page, while enabled. */
export class ColumnLoader {
  #columns = new Columns();
  #seen: Range[] = [];
  #spans: readonly Span[] = [];
  #wanted = false;
  #busy = false;
  #version = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    /** With `inputs` if the inputs are table rows, which can be plotted with the results. */
    private readonly job: Pick<Job, 'peek'> & Partial<Pick<Job, 'inputs'>>,
    private readonly changed: (loaded: Loaded) => void,
  ) {}

  update(spans: readonly Span[], wanted: boolean): void {
    this.#spans = spans;
    this.#wanted = wanted;
    if (!wanted) {
      clearTimeout(this.#timer);
      return;
    }
    // Fewer decided items than were loaded: some are being recomputed.
    if (itemsIn(decidedRanges(spans)) < itemsIn(this.#seen)) {
      this.#columns = new Columns();
      this.#seen = [];
    }
    void this.#load();
  }

  state(): Loaded {
    const full = this.#columns.size >= columnsMax;
    return { columns: this.#columns, version: this.#version, full, all: full || this.#missing() === undefined };
  }

  #missing(): Range | undefined {
    return this.#columns.size >= columnsMax ? undefined : unseen(joined(decidedRanges(this.#spans)), this.#seen)[0];
  }

  async #load(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    clearTimeout(this.#timer);
    let drawnAt = 0;
    try {
      for (let next = this.#missing(); next !== undefined && this.#wanted; next = this.#missing()) {
        const [first, end] = [next[0], Math.min(next[1], next[0] + perRead)];
        const [results, inputs] = await Promise.all([
          this.job.peek(first, end - first),
          this.job.inputs?.(first, end - first).catch(() => []) ?? [],
        ]);
        // Unavailable results are retried later.
        if (results.length === 0) break;
        this.#columns.add(
          results,
          results.map(({ index }) => inputs[index - first]),
        );
        this.#seen = joined([...this.#seen, ...results.map(({ index }): Range => [index, index + 1])]);
        this.#version++;
        if (performance.now() - drawnAt > drawEveryMs) {
          drawnAt = performance.now();
          this.changed(this.state());
        }
        await new Promise((resolve) => setTimeout(resolve, breathMs));
      }
    } catch {
      // The holders are offline; the timer below retries.
    } finally {
      this.#busy = false;
    }
    if (!this.#wanted) return;
    this.changed(this.state());
    if (this.#missing() !== undefined) this.#timer = setTimeout(() => void this.#load(), 2_000);
  }
}

/** Loads the decided results into columns while `enabled`. `overTable` includes the input's columns. */
export function useColumns(job: Job, spans: readonly Span[] | null, wanted: boolean, overTable: boolean): Loaded {
  const [loaded, setLoaded] = useState<Loaded>(() => ({ columns: new Columns(), version: 0, all: false, full: false }));
  const [loader] = useState(
    () =>
      new ColumnLoader(
        { peek: (from, max) => job.peek(from, max), ...(overTable && { inputs: (from, max) => job.inputs(from, max) }) },
        setLoaded,
      ),
  );
  useEffect(() => {
    loader.update(spans ?? [], wanted && spans !== null);
    return () => loader.update(spans ?? [], false);
  }, [loader, spans, wanted]);
  return loaded;
}

export function joined(ranges: readonly Range[]): Range[] {
  const out: [number, number][] = [];
  for (const [first, end] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = out.at(-1);
    if (last !== undefined && first <= last[1]) last[1] = Math.max(last[1], end);
    else out.push([first, end]);
  }
  return out;
}
