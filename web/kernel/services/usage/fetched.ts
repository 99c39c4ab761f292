// Reads and caches one value from each of a job's result objects, a few at a time.
import { atMost } from '../../lib/at-most.ts';
import type { ObjectId } from '../../lib/ids.ts';
import type { Clock } from '../../platform.ts';

const atOnce = 8;
/** An unavailable object is skipped for this long, so that it does not hold up the others. */
const retryMs = 10_000;

export class Fetched<T> {
  readonly known = new Map<ObjectId, T>();
  readonly #failedAt = new Map<ObjectId, number>();

  constructor(
    private readonly clock: Clock,
    private readonly read: (object: ObjectId) => Promise<T | undefined>,
  ) {}

  /** Resolves when each was tried, or at the time `until`. */
  async fetch(objects: readonly ObjectId[], until: number): Promise<void> {
    const { clock, known } = this;
    const wanted = [...new Set(objects)].filter((id) => !known.has(id) && clock.now() - (this.#failedAt.get(id) ?? -Infinity) >= retryMs);
    const work = async (): Promise<void> => {
      for (let id = wanted.pop(); id !== undefined && clock.now() < until; id = wanted.pop()) {
        const value = await this.read(id);
        if (value === undefined) this.#failedAt.set(id, clock.now());
        else known.set(id, value);
      }
    };
    const all = Promise.all(Array.from({ length: atOnce }, work)).then(() => undefined);
    await atMost(clock, Math.max(0, until - clock.now()), all);
  }
}
