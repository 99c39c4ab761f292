// Prepares for an item that is migrating here: loads its programs and state into a sandbox while it still runs elsewhere. Handles one item at a time, which bounds the memory that another member can make this tab use.
import type { JobId, ObjectId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { isIsolated } from '../../lib/runtimes.ts';
import { stateBytesMax } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { loadableOf, type RunNeeds } from './run.ts';
import { Taking } from './sandbox-pool.ts';

/** If the item has not arrived by then, the migration was abandoned. */
const keptMs = 60_000;
/** Increments add up to the size of a full state before the next full one is saved, and the last may be as large again. */
const keptBytesMax = 3 * stateBytesMax;

export class Arrival {
  readonly #pieces = new Map<ObjectId, Uint8Array>();
  #taking: Taking | undefined;
  #expiry: Cancel | undefined;

  constructor(private readonly needs: Pick<RunNeeds, 'clock' | 'pool' | 'manifest' | 'code' | 'fetchAhead' | 'shared' | 'state'>) {}

  /** @throws FaultError */
  async expect(job: JobId, objects: readonly ObjectId[]): Promise<void> {
    if (this.#taking !== undefined) throw new FaultError('overloaded', 'Another item is already moving to this tab.');
    const { needs } = this;
    const taking = (this.#taking = new Taking());
    this.#expiry?.();
    try {
      const manifest = await needs.manifest(job);
      const code = await needs.code(manifest);
      await needs.fetchAhead(manifest);
      await this.#fetch(objects, taking);
      // Loading a compiled program runs none of it. Other code would run, and has to wait for a worker.
      const loadable = loadableOf(job, manifest, code, needs);
      if (!isIsolated(loadable.job)) return;
      const taken = await needs.pool.take(job, loadable, taking);
      if (!taken.ok || taken.value.state !== 'ready' || taking.killed) return;
      taken.value.sandbox.preload([...this.#pieces.values()]);
      taken.value.sandbox.release();
    } finally {
      if (this.#taking === taking) {
        this.#taking = undefined;
        this.#expiry = needs.clock.after(keptMs, () => this.drop());
      }
    }
  }

  /** Removes and returns a prefetched chunk. */
  take(object: ObjectId): Uint8Array | undefined {
    const piece = this.#pieces.get(object);
    this.#pieces.delete(object);
    return piece;
  }

  drop(): void {
    this.#expiry?.();
    this.#taking?.kill();
    this.#taking = undefined;
    this.#pieces.clear();
  }

  async #fetch(objects: readonly ObjectId[], taking: Taking): Promise<void> {
    for (const known of this.#pieces.keys()) if (!objects.includes(known)) this.#pieces.delete(known);
    let bytes = 0;
    for (const object of objects) {
      const piece = this.#pieces.get(object) ?? (await this.needs.state(object));
      if (taking.killed) throw new FaultError('refused', 'This tab does not allow computing now.');
      if ((bytes += piece.length) > keptBytesMax) throw new FaultError('too-large', 'The saved state exceeds the size limit.');
      this.#pieces.set(object, piece);
    }
  }
}
