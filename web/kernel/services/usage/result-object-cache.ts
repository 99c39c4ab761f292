// Reads and caches one value from each of a job's result objects, a few at a time.
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform/ports.ts';

const concurrency = 8;
/** An unavailable object is skipped for this long, so that it does not hold up the others. */
const retryMs = 10_000;

export class ResultObjectCache<T> {
  readonly values = new Map<ObjectId, T>();
  readonly #failedAt = new Map<ObjectId, number>();

  constructor(
    private readonly clock: Clock,
    private readonly read: (object: ObjectId) => Promise<T | undefined>,
  ) {}

  /** Resolves when each was tried, or at the time `until`. */
  async fetch(objects: readonly ObjectId[], until: number): Promise<void> {
    const { clock, values } = this;
    const pending = [...new Set(objects)].filter(
      (id) => !values.has(id) && clock.now() - (this.#failedAt.get(id) ?? -Infinity) >= retryMs,
    );
    const work = async (): Promise<void> => {
      for (let id = pending.pop(); id !== undefined && clock.now() < until; id = pending.pop()) {
        const value = await this.read(id);
        if (value === undefined) this.#failedAt.set(id, clock.now());
        else values.set(id, value);
      }
    };
    const all = Promise.all(Array.from({ length: concurrency }, work)).then(() => undefined);
    await waitAtMost(clock, Math.max(0, until - clock.now()), all);
  }
}
