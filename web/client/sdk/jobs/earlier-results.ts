// The results that a rerun takes over from the job before it. Where they are gone, each item fails
// with the reason, so that no table passes for complete.
import type { ValueDecoder } from '../inputs/read-item-input.ts';
import { missingResult } from '../../../data/text/csv/missing-result.ts';
import { RangeSet } from '../../../lib/collections/range-map.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { JobView } from './job-view.ts';
import type { Result, StreamOptions } from '../../api/types.ts';
import { LullError } from '../errors.ts';

type FindEarlier = () => Promise<Pick<JobView, 'readAvailable' | 'readStored'>>;

export const isGone = (error: unknown): error is LullError =>
  error instanceof LullError && error.code === 'not-found';

export class EarlierResults {
  /** The items that were not rerun. */
  readonly items = new RangeSet();

  constructor(
    private readonly find: FindEarlier,
    private readonly total: number,
    rerun: Uint32Array,
  ) {
    let first = 0;
    for (const end of [...rerun, total]) {
      if (first < end) this.items.add(first, end);
      first = end + 1;
    }
  }

  async peek(from: number, max: number, decode?: ValueDecoder): Promise<Result[]> {
    const range: Range = [from, Math.min(from + max, this.total)];
    if (this.#indicesIn(range).next().done) return [];
    try {
      return (await (await this.find()).readAvailable(from, max, decode)).filter(({ index }) =>
        this.items.has(index),
      );
    } catch (error) {
      if (!isGone(error)) throw error;
      return [...this.#lost(range, error.message)];
    }
  }

  /** In input order. */
  async *stream(options: StreamOptions): AsyncGenerator<Result, void> {
    if (this.items.size === 0) return;
    let next = 0;
    let reason = 'It has ended without this result.';
    try {
      for await (const result of (await this.find()).readStored({ ...options, order: 'input' })) {
        yield* this.#lost([next, result.index], reason);
        next = result.index + 1;
        if (this.items.has(result.index)) yield result;
      }
    } catch (error) {
      if (!isGone(error)) throw error;
      reason = error.message;
    }
    yield* this.#lost([next, this.total], reason);
  }

  *#lost(range: Range, reason: string): Generator<Result> {
    const message = `The earlier job with this result is unavailable. ${reason}`;
    for (const index of this.#indicesIn(range)) {
      const missing = missingResult(index);
      yield { ...missing, error: { ...missing.error, message } };
    }
  }

  *#indicesIn([first, end]: Range): Generator<number> {
    for (let index = first; index < end; index++) if (this.items.has(index)) yield index;
  }
}
