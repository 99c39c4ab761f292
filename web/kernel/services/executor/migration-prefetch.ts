// Prepares for an item that is migrating here: loads its programs and state into a sandbox while it
// still runs elsewhere. Handles one item at a time, which bounds the memory that another member can
// make this tab use.
import { totalLength } from '../../../lib/bytes/buffer-list.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { isIsolated } from '../../../protocol/jobs/runtimes.ts';
import { stateBytesMax } from '../../../protocol/limits.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { RunDeps } from './run-deps.ts';
import { loadableOf } from './sandbox-input.ts';
import { SandboxHandle } from './sandbox-pool.ts';

/** If the item has not arrived by then, the migration was abandoned. */
const expiryMs = 60_000;
/** The increments of a chain that an earlier release stored may be twice its full state. */
const prefetchedBytesMax = 3 * stateBytesMax;

const notAllowed = () => new FaultError('refused', 'This tab does not allow computing now.');

export class MigrationPrefetch {
  readonly #chunks = new Map<ObjectId, Promise<Uint8Array>>();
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
    let preloading: Promise<void> | undefined;
    try {
      const manifest = await deps.manifest(job);
      const code = await deps.code(manifest);
      await deps.fetchAhead(manifest);
      const chunks = await this.#fetch(objects, handle);
      if (chunks === undefined) return;
      // Loading a compiled program runs none of it. Other code would run, and has to wait for a
      // worker.
      const loadable = loadableOf(job, manifest, code, deps);
      if (!isIsolated(loadable.job)) return;
      const taken = await deps.pool.acquire(job, loadable, handle);
      if (handle.killed) throw notAllowed();
      if (!taken.ok || taken.value.state !== 'ready') return;
      if (this.#chunks.has(objects[0]!)) preloading = taken.value.sandbox.preload(chunks);
      taken.value.sandbox.release();
    } finally {
      if (this.#handle === handle) {
        this.#handle = undefined;
        this.#expiry.restart(expiryMs);
      }
    }
    await preloading;
  }

  /** Removes and returns a chunk that is prefetched, or on its way. */
  take(object: ObjectId): Promise<Uint8Array> | undefined {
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

  /** Undefined if the item has arrived meanwhile: its run fetches the rest. */
  async #fetch(
    objects: readonly ObjectId[],
    handle: SandboxHandle,
  ): Promise<Uint8Array[] | undefined> {
    for (const cached of this.#chunks.keys())
      if (!objects.includes(cached)) this.#chunks.delete(cached);
    const chunks: Uint8Array[] = [];
    for (const object of objects) {
      const fetching = this.#chunks.get(object) ?? this.deps.state(object);
      this.#chunks.set(object, fetching);
      try {
        chunks.push(await fetching);
        if (handle.killed) throw notAllowed();
        if (totalLength(chunks) > prefetchedBytesMax)
          throw new FaultError('too-large', 'The saved state exceeds the size limit.');
      } catch (error) {
        this.#chunks.delete(object);
        throw error;
      }
      if (!this.#chunks.has(object)) return undefined;
    }
    return chunks;
  }
}
