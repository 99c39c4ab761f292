// Streams a job's results while it runs, in input order or in completion order.
import { RangeSet, type Span } from '../../../lib/collections/range-map.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { DecisionBuffer } from './decision-buffer.ts';
import type { ResultReader } from '../results/result-reader.ts';
import type { Result } from '../../api/types.ts';
import { hasEnded, wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { StorageDeadline } from '../status/storage-deadline.ts';
import type { JobHost } from './job-host.ts';
import type { JobLifecycle } from './job-lifecycle.ts';
import type { Withdrawals } from './withdrawals.ts';
import { countItems } from '../../../lib/collections/range-list.ts';

const resultsPerRead = 2_000;
const refetchAfterMs = 1_000;

export class ResultStreams {
  /** One buffer for each active stream. */
  readonly #buffers = new Set<DecisionBuffer>();
  /**
   * A lower bound on the item count, because the ledger publishes decisions before it publishes the
   * new count.
   */
  #itemsMin = 0;
  #withdrawn: readonly Span[] = [];
  readonly #storageDeadline = new StorageDeadline();

  constructor(
    private readonly host: JobHost,
    private readonly job: JobLifecycle,
    private readonly reader: () => ResultReader,
    private readonly withdrawals: Withdrawals,
  ) {}

  get isActive(): boolean {
    return this.#buffers.size > 0;
  }

  /** Call when these items have been decided. */
  decided(ranges: readonly Range[]): void {
    for (const [, end] of ranges) this.#itemsMin = Math.max(this.#itemsMin, end);
    for (const decisions of this.#buffers) decisions.add(ranges);
  }

  async *inOrder(decode?: (bytes: Uint8Array) => unknown): AsyncGenerator<Result, void> {
    const { job, reader } = this;
    const decisions = new DecisionBuffer();
    this.#buffers.add(decisions);
    try {
      for (let at = 0; ;) {
        // Read the state first, so that items decided or appended during the read are not missed.
        const { items, open, isStopped } = await this.#snapshot();
        decisions.take();
        at = this.#pastWithdrawn(at);
        if (at >= items) {
          if (!open) return await job.waitUntil(() => hasEnded(job));
          await this.#nextChange(decisions.waitFor(at));
          continue;
        }
        const until = Math.min(items, at + resultsPerRead);
        const { results, end } = await reader().readBatch(at, until, decode);
        for (const result of results) {
          if (result.index < at) continue;
          if (result.index > at) break;
          at = this.#pastWithdrawn(at + 1);
          yield result;
        }
        if (at >= end) continue;
        if (isStopped) {
          // Missing results will never arrive, so skip to the next available one.
          const next =
            results.find((result) => result.index > at)?.index ??
            (await reader().spans(end, items))[0]?.range[0];
          if (next === undefined) return;
          at = next;
          continue;
        }
        await this.#nextChange(decisions.waitFor(at));
      }
    } finally {
      this.#buffers.delete(decisions);
    }
  }

  async *inCompletionOrder(
    skipped: readonly Span[],
    decode?: (bytes: Uint8Array) => unknown,
  ): AsyncGenerator<Result, void> {
    const { job, reader } = this;
    // Tracked by item, because spans are split and merged as they are accepted or as later results
    // arrive.
    const yielded = new RangeSet();
    for (const range of skipped) yielded.add(...range);
    const decisions = new DecisionBuffer();
    this.#buffers.add(decisions);
    const fresh = async function* (ranges: Iterable<Span>): AsyncGenerator<Result, void> {
      for (const range of ranges) {
        for (const [first, end] of [...yielded.gaps(...range)]) {
          for (let at = first; at < end;) {
            const batch = await reader().readBatch(at, Math.min(end, at + resultsPerRead), decode);
            for (const result of batch.results) {
              yielded.add(result.index, result.index + 1);
              yield result;
            }
            at = batch.end;
          }
        }
      }
    };
    try {
      for (let begun = false; ; begun = true) {
        const { items, decided, open, isStopped } = await this.#snapshot();
        for (const range of this.#withdrawn) yielded.add(...range);
        if (yielded.size >= items && !open) return await job.waitUntil(() => hasEnded(job));
        const before = yielded.size;
        yield* fresh(decisions.take());
        // Catch up on items that were decided before this stream began or under another kernel, or
        // that could not be fetched when announced.
        if (!begun || isStopped || yielded.size < decided) {
          const spans = await reader().spans(0, items);
          yield* fresh(
            spans
              .filter(({ checked, accepted }) => accepted || !checked?.provisional)
              .map(({ range }) => range),
          );
        }
        if (isStopped && yielded.size === before) return;
        if (yielded.size < items || open) await this.#nextChange(decisions.waitFor());
      }
    } finally {
      this.#buffers.delete(decisions);
    }
  }

  /** The last published state. Once the job has stopped, missing results will not arrive. */
  async #snapshot() {
    const { items, committed, failed, withdrawn = 0 } = await this.job.loaded();
    const snapshot = {
      items: Math.max(items, this.#itemsMin),
      decided: committed + failed + withdrawn,
      open: this.job.open,
      isStopped: wasStopped(this.job),
    };
    if (withdrawn > countItems(this.#withdrawn)) this.#withdrawn = await this.withdrawals.ranges();
    return snapshot;
  }

  /** The first item from `at` on that is not withdrawn. */
  #pastWithdrawn(at: number): number {
    return this.#withdrawn.find(([first, end]) => first <= at && at < end)?.[1] ?? at;
  }

  #nextChange(sooner: Promise<void>): Promise<void> {
    this.#storageDeadline.check(this.job.summary!, this.host.now());
    return this.host.nextChange(refetchAfterMs, sooner);
  }
}
