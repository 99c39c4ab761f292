// Prepares for an item that is migrating here: loads its programs and state into a sandbox while it
// still runs elsewhere. Handles one item at a time, which bounds the memory that another member can
// make this tab use.
import type { JobId, ObjectId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { isIsolated } from '../../lib/jobs/runtimes.ts';
import { stateBytesMax } from '../../limits.ts';
import { Timer } from '../../runtime/timer.ts';
import type { RunDeps } from './run-deps.ts';
import { loadableOf } from './sandbox-input.ts';
import { SandboxHandle } from './sandbox-pool.ts';

/** If the item has not arrived by then, the migration was abandoned. */
const expiryMs = 60_000;
/**
 * Increments add up to the size of a full state before the next full one is saved, and the last may
 * be as large again.
 */
const prefetchedBytesMax = 3 * stateBytesMax;

export class MigrationPrefetch {
  readonly #chunks = new Map<ObjectId, Uint8Array>();
  #handle: SandboxHandle | undefined;
  readonly #expiry: Timer;

  constructor(
    private readonly deps: Pick<
      RunDeps,
      'clock' | 'pool' | 'manifest' | 'code' | 'fetchAhead' | 'shared' | 'state'
    >,
  ) {
    this.#expiry = new Timer(deps.clock, () => this.clear());
  }

  /** @throws FaultError */
  async prefetch(job: JobId, objects: readonly ObjectId[]): Promise<void> {
    if (this.#handle !== undefined)
      throw new FaultError('overloaded', 'Another item is already moving to this tab.');
    const { deps } = this;
    const handle = (this.#handle = new SandboxHandle());
    this.#expiry.cancel();
    try {
      const manifest = await deps.manifest(job);
      const code = await deps.code(manifest);
      await deps.fetchAhead(manifest);
      await this.#fetch(objects, handle);
      // Loading a compiled program runs none of it. Other code would run, and has to wait for a
      // worker.
      const loadable = loadableOf(job, manifest, code, deps);
      if (!isIsolated(loadable.job)) return;
      const taken = await deps.pool.acquire(job, loadable, handle);
      if (!taken.ok || taken.value.state !== 'ready' || handle.killed) return;
      taken.value.sandbox.preload([...this.#chunks.values()]);
      taken.value.sandbox.release();
    } finally {
      if (this.#handle === handle) {
        this.#handle = undefined;
        this.#expiry.restart(expiryMs);
      }
    }
  }

  /** Removes and returns a prefetched chunk. */
  take(object: ObjectId): Uint8Array | undefined {
    const chunk = this.#chunks.get(object);
    this.#chunks.delete(object);
    return chunk;
  }

  clear(): void {
    this.#expiry.cancel();
    this.#handle?.kill();
    this.#handle = undefined;
    this.#chunks.clear();
  }

  async #fetch(objects: readonly ObjectId[], handle: SandboxHandle): Promise<void> {
    for (const cached of this.#chunks.keys())
      if (!objects.includes(cached)) this.#chunks.delete(cached);
    let bytes = 0;
    for (const object of objects) {
      const chunk = this.#chunks.get(object) ?? (await this.deps.state(object));
      if (handle.killed) throw new FaultError('refused', 'This tab does not allow computing now.');
      if ((bytes += chunk.length) > prefetchedBytesMax)
        throw new FaultError('too-large', 'The saved state exceeds the size limit.');
      this.#chunks.set(object, chunk);
    }
  }
}
