// Streams a job's results to an embedding page in batches, with backpressure: it reads at most one
// result ahead.
import { estimateBytes } from '../../lib/encoding/estimate-bytes.ts';
import type { Clock } from '../../platform/ports.ts';
import type { Result } from '../api/types.ts';
import { waitAtMost } from '../../lib/async/wait-at-most.ts';

/** The target size of a batch. A single value may be larger. */
const bytesPerMessage = 1024 * 1024;

export class ResultStream {
  /** Only one pull is allowed at a time. A stream that has failed is over. */
  state: 'idle' | 'pulling' | 'over' = 'idle';
  #next: Promise<IteratorResult<Result, unknown>> | undefined;

  constructor(
    private readonly iterator: AsyncIterator<Result, unknown>,
    private readonly clock: Clock,
  ) {}

  /** Returns at least one result, unless the stream has ended. Rejects if the job does. */
  async pull(max: number): Promise<{ results: Result[]; over: boolean }> {
    this.state = 'pulling';
    const results: Result[] = [];
    let bytes = 0;
    try {
      while (results.length < max && bytes < bytesPerMessage) {
        // Batch only results that are available immediately, so that the first is not delayed.
        const next = await (results.length === 0 ? this.#peek() : this.#peekIfReady());
        if (next === undefined) break;
        this.#next = undefined;
        if (next.done === true) return { results, over: true };
        results.push(next.value);
        bytes += estimateBytes(next.value, bytesPerMessage);
      }
      this.state = 'idle';
      return { results, over: false };
    } finally {
      if (this.state === 'pulling') this.state = 'over';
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

  /** The next pull gets a result that comes late. It also gets an error, after this pull's results. */
  async #peekIfReady(): Promise<IteratorResult<Result, unknown> | undefined> {
    let next: IteratorResult<Result, unknown> | undefined;
    const arrived = this.#peek().then(
      (result) => void (next = result),
      () => undefined,
    );
    await waitAtMost(this.clock, 0, arrived);
    return next;
  }
}
