// Gets ready for an item that is moving here while it still runs elsewhere: its programs and its state are in a sandbox before it
// stops. One item at a time, which bounds the memory that another member can make this tab use.
import type { JobId, ObjectId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { isIsolated } from '../../lib/runtimes.ts';
import { stateBytesMax } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { loadableOf, type RunNeeds } from './run.ts';
import { Taking } from './sandbox-pool.ts';

/** If the item has not come by then, the move was given up. */
const keptMs = 60_000;
/** Increments add up to the size of their whole state before there is a new one, and the last may be as large again. */
const keptBytesMax = 3 * stateBytesMax;

export class Arrival {
  readonly #pieces = new Map<ObjectId, Uint8Array>();
  #taking: Taking | undefined;
  #expiry: Cancel | undefined;

  constructor(private readonly needs: Pick<RunNeeds, 'clock' | 'pool' | 'manifest' | 'code' | 'fetchAhead' | 'shared' | 'state'>) {}

  /** @throws FaultError */
  async expect(job: JobId, objects: readonly ObjectId[]): Promise<void> {
    if (this.#taking !== undefined) throw new FaultError('overloaded', 'Another item is on its way here.');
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

  /** A piece that was fetched ahead. It is given once. */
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
      if (taking.killed) throw new FaultError('refused', 'No worker may run here now.');
      if ((bytes += piece.length) > keptBytesMax) throw new FaultError('too-large', 'No item saves so much.');
      this.#pieces.set(object, piece);
    }
  }
}
