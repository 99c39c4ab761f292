// Reads a job's results while it runs: in order, or as they come.
import { RangeSet, type Span } from '../kernel/lib/ranges.ts';
import type { Range } from '../kernel/protocol/schemas.ts';
import { News } from './news.ts';
import type { ResultReader } from './results.ts';
import type { Result } from './types.ts';

const resultsPerRead = 2_000;

export interface ReadJob {
  /** The state as it was last published. `over`: the job was stopped, and missing results will not come. */
  look(): Promise<{ readonly items: number; readonly decided: number; readonly open: boolean; readonly over: boolean }>;
  reader(): ResultReader;
  /** Resolves after the next change of the job, when `sooner` does, or after a while. */
  nextChange(sooner: Promise<void>): Promise<void>;
  /** Resolves once the end of the job is published, or after a while. */
  ended(): Promise<void>;
}

export class Readings {
  /** One for each reading that is going on. */
  readonly #news = new Set<News>();
  /** The least number of items that there are: the ledger tells of decisions before it tells how many items there are. */
  #itemsMin = 0;

  constructor(private readonly job: ReadJob) {}

  /** These items have an outcome now. */
  decided(ranges: readonly Range[]): void {
    for (const [, end] of ranges) this.#itemsMin = Math.max(this.#itemsMin, end);
    for (const news of this.#news) news.tell(ranges);
  }

  async *inOrder(decode?: (bytes: Uint8Array) => unknown): AsyncGenerator<Result, void> {
    const { job } = this;
    const news = new News(this.#news);
    try {
      for (let at = 0; ;) {
        // Asked first, so that nothing is missed that is decided or appended while results are read.
        const { items, open, over } = await this.#look();
        news.take();
        if (at >= items) {
          if (!open) return await job.ended();
          await job.nextChange(news.of(at));
          continue;
        }
        const { results, end } = await job.reader().readBatch(at, Math.min(items, at + resultsPerRead), decode);
        for (const result of results) {
          if (result.index !== at) break;
          at++;
          yield result;
        }
        if (at === end) continue;
        if (over) {
          // What is missing will not come any more, so it goes on with the next result that is there.
          const next = results.find((result) => result.index > at)?.index ?? (await job.reader().spans(end, items))[0]?.range[0];
          if (next === undefined) return;
          at = next;
          continue;
        }
        await job.nextChange(news.of(at));
      }
    } finally {
      news.stop();
    }
  }

  async *asTheyEnd(decode?: (bytes: Uint8Array) => unknown): AsyncGenerator<Result, void> {
    const { job } = this;
    // By item, because spans are cut and joined again when they are accepted or later results come in.
    const given = new RangeSet();
    const news = new News(this.#news);
    const fresh = async function* (ranges: Iterable<Span>): AsyncGenerator<Result, void> {
      for (const range of ranges) {
        for (const [first, end] of [...given.gaps(...range)]) {
          for (let at = first; at < end;) {
            const batch = await job.reader().readBatch(at, Math.min(end, at + resultsPerRead), decode);
            for (const result of batch.results) {
              given.add(result.index, result.index + 1);
              yield result;
            }
            at = batch.end;
          }
        }
      }
    };
    try {
      for (let begun = false; ; begun = true) {
        const { items, decided, open, over } = await this.#look();
        if (given.size >= items && !open) return await job.ended();
        const before = given.size;
        yield* fresh(news.take());
        // Some were decided before this reading began or while another kernel was running, or could not be fetched when they were
        // announced.
        if (!begun || over || given.size < decided) {
          const spans = await job.reader().spans(0, items);
          yield* fresh(spans.filter(({ checked, accepted }) => accepted || !checked?.provisional).map(({ range }) => range));
        }
        if (over && given.size === before) return;
        if (given.size < items || open) await job.nextChange(news.any());
      }
    } finally {
      news.stop();
    }
  }

  async #look() {
    const told = await this.job.look();
    return { ...told, items: Math.max(told.items, this.#itemsMin) };
  }
}
