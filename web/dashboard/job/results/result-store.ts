// The results of one job, as its page knows them. The table, the plots and the logs all read this
// store, and it reads from the job only what one of them demands.
import type { Job, Progress, Result, Span } from '../../../client/api/types.ts';
import { decidedRanges } from '../../../client/api/decided-ranges.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import {
  countItems,
  subtract,
  union,
  type RangeList,
} from '../../../lib/collections/range-list.ts';
import { RangeSet } from '../../../lib/collections/range-map.ts';
import { estimateBytes } from '../../../lib/encoding/estimate-bytes.ts';
import { isFile } from '../../../lib/encoding/file-values.ts';
import type { TableLayout } from '../../../data/text/csv/result-columns.ts';
import { TimeSlicer } from '../../shell/time-slices.ts';
import { resultRowOf, RowShortener, tableRowOf, type ShortRow } from './result-row.ts';
import { TableColumns, type Column } from './table-columns.ts';

type Range = Span['range'];

/** This holds a million rows of one input and one result. */
const storeBytesMax = 128 * 1024 * 1024;
/** Once the store is full, it keeps this many further rows, for the part of the table in view. */
const overflowRowsMax = 500;
const [firstPageItems, pageItemsMax] = [16, 1_000];
const pageBytes = 8 * 1024 * 1024;
/** A holder may return, even though the job no longer changes. */
const retryMs = 3_000;

/** The more items a job has, the less of each text is kept. */
const charsMaxOf = (items: number) => Math.min(100_000, Math.max(256, Math.floor(32e6 / items)));

export interface JobOutcomes {
  readonly spans: readonly Span[];
  readonly progress: Pick<Progress, 'items' | 'committed' | 'failed'>;
  readonly isDone?: boolean;
  /** These results have gone to their caller, and can no longer be read. */
  readonly released?: readonly Range[] | undefined;
  /** Changes whenever checks may have replaced any result. */
  readonly checks?: string | undefined;
}

export interface Demand {
  readonly items?: readonly number[];
  /** 'results' skips the inputs that are files or bytes, because they may be large. */
  readonly all?: 'results' | 'results and inputs' | undefined;
}

/** How much of a demand for all rows is met. */
export interface Coverage {
  readonly state: 'reading' | 'complete' | 'unavailable' | 'full';
  readonly read: number;
  readonly of: number;
}

export class ResultStore {
  /** Changes with the rows, and with the items that have one. */
  version = 0;
  /** Changes whenever results that were read may have been replaced. */
  epoch = 0;
  /** The items that have a row, whether or not it has been read. */
  decided: RangeList = [];
  columns: readonly Column[] = [];
  parts: readonly Column[] = [];
  plottable: readonly Column[] = [];

  readonly #rows = new Map<number, ShortRow>();
  readonly #overflow = new Map<number, ShortRow>();
  readonly #read = new RangeSet();
  /** The items that were read together with their inputs. */
  readonly #readWhole = new RangeSet();
  readonly #demands = new Set<Demand>();
  readonly #listeners = new Set<() => void>();
  #unavailable: RangeList = [];
  #outcomes: JobOutcomes = { spans: [], progress: { items: 0, committed: 0, failed: 0 } };
  #table: TableColumns;
  #shortener = new RowShortener();
  #bytes = 0;
  #pageItems = firstPageItems;
  #hasLargeInputs = false;
  #isLoading = false;
  #willRetry = false;

  constructor(
    private readonly job: Pick<Job, 'peek' | 'inputs'>,
    private readonly layout: TableLayout,
    private readonly bytesMax = storeBytesMax,
  ) {
    this.#table = new TableColumns(layout);
  }

  get(index: number): ShortRow | undefined {
    return this.#overflow.get(index) ?? this.#rows.get(index);
  }

  /** The rows that have been read, in the order of their items. */
  *rows(): Generator<ShortRow> {
    for (const [first, end] of Array.from(this.#read.spans()))
      for (let index = first; index < end; index++) {
        const row = this.#rows.get(index);
        if (row !== undefined) yield row;
      }
  }

  get cuts(): Pick<RowShortener, 'hasCutCells' | 'hasCutLogs'> {
    return this.#shortener;
  }

  coverage(all: NonNullable<Demand['all']>): Coverage {
    const unread = this.#unread(this.decided, all === 'results and inputs');
    const of = countItems(this.decided);
    const read = of - countItems(unread);
    if (read === of) return { state: 'complete', read, of };
    if (this.#isFull) return { state: 'full', read: this.#rows.size, of };
    const isWaiting = subtract(unread, this.#unavailable).length === 0;
    return { state: isWaiting ? 'unavailable' : 'reading', read, of };
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** Reads these rows, now and whenever they change, until the returned function is called. */
  demand(demand: Demand): () => void {
    this.#demands.add(demand);
    void this.#load();
    return () => this.#demands.delete(demand);
  }

  /** Call when the job changes. */
  update(outcomes: JobOutcomes): void {
    const before = this.#outcomes;
    this.#outcomes = outcomes;
    if (outcomes.checks !== before.checks) {
      this.#table = new TableColumns(this.layout);
      this.#shortener = new RowShortener();
      this.#forget([[0, before.progress.items]]);
    }
    this.#forget(changedRanges(before.spans, outcomes.spans));
    // An item may be retried, and fail in another way, between two overviews.
    if (outcomes.progress.failed < before.progress.failed) this.#forget(this.#failedRanges());
    const { spans, progress, isDone, released = [] } = outcomes;
    // An overview lags behind the job, and is truncated if it has very many spans.
    const isWhole = isDone && progress.committed + progress.failed === progress.items;
    const decided: Range[] = isWhole ? [[0, progress.items]] : decidedRanges(spans);
    const shown = union(subtract(decided, this.#unread(released, false)));
    if (shown.join() !== this.decided.join()) {
      this.decided = shown;
      this.#publish();
    }
    void this.#load();
  }

  get #isFull(): boolean {
    return this.#bytes >= this.bytesMax;
  }

  #unread(ranges: readonly Range[], withInputs: boolean): RangeList {
    return subtract(ranges, [...(withInputs ? this.#readWhole : this.#read).spans()]);
  }

  #failedRanges(): RangeList {
    const failed = rangesIn(this.#outcomes.spans, 'failed');
    for (const { result } of this.#rows.values())
      if ('error' in result) failed.push([result.index, result.index + 1]);
    return union(failed);
  }

  #forget(ranges: readonly Range[]): void {
    if (countItems(ranges) === 0) return;
    for (const range of ranges) {
      for (const [first, end] of this.#read.spans(...range))
        for (let index = first; index < end; index++) {
          this.#bytes -= this.#rows.get(index)!.bytes;
          this.#rows.delete(index);
        }
      this.#read.delete(...range);
      this.#readWhole.delete(...range);
    }
    this.#overflow.clear();
    this.#unavailable = [];
    this.epoch++;
    this.#publish();
  }

  #publish(): void {
    // The columns stay while their rows are read again, and so do the controls that name them.
    if (this.#rows.size > 0 || this.version === 0) {
      this.columns = this.#table.list();
      this.parts = this.#table.parts();
      this.plottable = this.#table.plottable();
    }
    this.version++;
    for (const listener of this.#listeners) listener();
  }

  /** The next items to read. Those in view come first. */
  #next(): { range: Range; withInputs: boolean; isInView: boolean } | undefined {
    const demands = [...this.#demands];
    const inView = demands
      .flatMap(({ items = [] }) => items)
      .filter((index) => !this.#readWhole.has(index) && !this.#overflow.has(index))
      .map((index): Range => [index, index + 1]);
    const [missing] = subtract(union(inView), this.#unavailable);
    if (missing !== undefined) return { range: missing, withInputs: true, isInView: true };
    if (this.#isFull || demands.every(({ all }) => all === undefined)) return undefined;
    const needsInputs = demands.some(({ all }) => all === 'results and inputs');
    const [range] = subtract(this.#unread(this.decided, needsInputs), this.#unavailable);
    return range && { range, withInputs: needsInputs || !this.#hasLargeInputs, isInView: false };
  }

  async #load(): Promise<void> {
    if (this.#isLoading) return;
    this.#isLoading = true;
    const slicer = new TimeSlicer();
    let [publishedAt, hasNews] = [performance.now(), false];
    try {
      for (let next = this.#next(); next !== undefined; next = this.#next()) {
        const [first, end] = next.range;
        await this.#readPage([first, Math.min(end, first + this.#pageItems)], next.withInputs);
        // Each version is sorted and drawn anew, which takes longer the more rows there are.
        const intervalMs = next.isInView ? 0 : Math.max(300, this.#rows.size / 50);
        hasNews = performance.now() - publishedAt < intervalMs;
        if (!hasNews) {
          this.#publish();
          publishedAt = performance.now();
        }
        if (slicer.isDue) await slicer.pause();
      }
    } finally {
      this.#isLoading = false;
    }
    if (hasNews) this.#publish();
    if (this.#unavailable.length === 0 || this.#willRetry) return;
    this.#willRetry = true;
    setTimeout(() => {
      this.#willRetry = false;
      this.#unavailable = [];
      void this.#load();
    }, retryMs);
  }

  async #readPage([first, end]: Range, withInputs: boolean): Promise<void> {
    const { epoch } = this;
    const [results, inputs] = await Promise.all([
      this.job.peek(first, end - first).catch((): Result[] => []),
      withInputs ? this.job.inputs(first, end - first).catch((): unknown[] => []) : [],
    ]);
    if (epoch !== this.epoch) return;
    const found = union(results.map(({ index }) => [index, index + 1]));
    this.#unavailable = union([...this.#unavailable, ...subtract([[first, end]], found)]);
    this.#hasLargeInputs ||= inputs.some((input) => isFile(input) || input instanceof Uint8Array);
    const fitting = (results.length * pageBytes) / estimateBytes([results, inputs]);
    if (results.length > 0)
      this.#pageItems = Math.min(Math.ceil(fitting), 8 * this.#pageItems, pageItemsMax);
    const wasFull = this.#isFull;
    const charsMax = charsMaxOf(this.#outcomes.progress.items);
    for (const result of results) {
      const whole = tableRowOf(resultRowOf(result, inputs[result.index - first]));
      const row = this.#shortener.shorten(whole, result.logs, charsMax);
      this.#table.add(whole, row);
      if (wasFull) {
        evictOldest(this.#overflow.set(result.index, row), overflowRowsMax);
        continue;
      }
      this.#bytes += row.bytes - (this.#rows.get(result.index)?.bytes ?? 0);
      this.#rows.set(result.index, row);
    }
    for (const range of wasFull ? [] : found) {
      this.#read.add(...range);
      if (withInputs) this.#readWhole.add(...range);
    }
  }
}

const rangesIn = (spans: readonly Span[], state: Span['state']): Range[] =>
  spans.filter((span) => span.state === state).map(({ range }) => range);

/** The items that were decided, and now have another outcome or none. */
const changedRanges = (before: readonly Span[], now: readonly Span[]): Range[] =>
  (['committed', 'failed'] as const).flatMap((state) =>
    subtract(rangesIn(before, state), rangesIn(now, state)),
  );
