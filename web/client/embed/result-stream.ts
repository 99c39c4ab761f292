// Streams a job's results to an embedding page in batches, with backpressure: it reads at most one
// result ahead.
import { estimateBytes } from '../../kernel/lib/encoding/estimate-bytes.ts';
import type { Clock } from '../../kernel/platform.ts';
import type { Result } from '../api/types.ts';

/** The target size of a batch. A single value may be larger. */
const bytesPerMessage = 1024 * 1024;

export class ResultStream {
  #next: Promise<IteratorResult<Result, unknown>> | undefined;
  #pulling = false;

  constructor(
    private readonly iterator: AsyncIterator<Result, unknown>,
    private readonly clock: Clock,
  ) {}

  /** True while a pull is pending. Only one is allowed at a time. */
  get pulling(): boolean {
    return this.#pulling;
  }

  /** Returns at least one result, unless the stream has ended. Rejects if the job does. */
  async pull(max: number): Promise<{ results: Result[]; over: boolean }> {
    this.#pulling = true;
    try {
      const first = await this.#peek();
      this.#next = undefined;
      if (first.done === true) return { results: [], over: true };
      const results = [first.value];
      let bytes = estimateBytes(first.value, bytesPerMessage);
      while (results.length < max && bytes < bytesPerMessage) {
        // Batch only results that are available immediately, so that the first is not delayed.
        const next = await this.#peekWithin(0);
        if (next === undefined) break;
        this.#next = undefined;
        if (next.done === true) return { results, over: true };
        results.push(next.value);
        bytes += estimateBytes(next.value, bytesPerMessage);
      }
      return { results, over: false };
    } finally {
      this.#pulling = false;
    }
  }

  /** Resolves when the iterator has ended, which is only after its pending `next` has settled. */
  async close(): Promise<void> {
    this.#next?.catch(() => undefined);
    await Promise.resolve(this.iterator.return?.()).catch(() => undefined);
  }

  #peek(): Promise<IteratorResult<Result, unknown>> {
    return (this.#next ??= this.iterator.next());
  }

  async #peekWithin(ms: number): Promise<IteratorResult<Result, unknown> | undefined> {
    let cancel = () => {};
    const late = new Promise<undefined>((resolve) => {
      cancel = this.clock.after(ms, () => resolve(undefined));
    });
    const ahead = this.#peek();
    // After a timeout, the next pull awaits this promise and handles its rejection.
    ahead.catch(() => undefined);
    try {
      return await Promise.race([ahead, late]);
    } finally {
      cancel();
    }
  }
}
