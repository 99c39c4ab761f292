// The uploads that only this browser has. They are offered to other groups until one takes them, or
// repair has copied them within this group. The queue is on disk, so it outlasts a reload.
import { assert } from '../../../lib/assert.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { isHex64, objectId, type ObjectId } from '../../../lib/ids.ts';
import type { Storage } from '../../../platform/ports.ts';
import type { Scope } from '../../../platform/runtime/scope.ts';
import type { Targets } from './targets.ts';

const keyPrefix = 'durability/';
const settledMax = 10_000;
/** A store may refuse a large file halfway through, so a slow round is followed by a longer pause. */
const pauseAfterMs = (roundMs: number, objects: number) =>
  Math.min(120_000, 5_000 + 4 * roundMs + 10 * objects);

export class UploadQueue {
  readonly #queued = new Set<ObjectId>();
  /** This group cannot see a copy in another, so these would otherwise be queued again. */
  readonly #settled = new Set<ObjectId>();
  #isRunning = false;

  constructor(
    private readonly scope: Scope,
    private readonly storage: Storage,
    private readonly targets: Targets,
  ) {}

  async load(): Promise<void> {
    const keys = await this.storage.keys('meta', keyPrefix);
    const ids = (keys.ok ? keys.value : []).map((key) => key.slice(keyPrefix.length));
    for (const id of ids.filter(isHex64).map(objectId))
      if (!this.#settled.has(id)) this.#queued.add(id);
    void this.#run();
  }

  /** If the disk refuses the entries, they last as long as the page. */
  async add(objects: readonly ObjectId[]): Promise<void> {
    const added = objects.filter((id) => !this.#queued.has(id) && !this.#settled.has(id));
    if (added.length === 0) return;
    for (const id of added) this.#queued.add(id);
    void this.#run();
    await this.storage.write(
      added.map((id) => ({ table: 'meta', key: keyPrefix + id, value: true })),
    );
  }

  remove(objects: readonly ObjectId[]): void {
    const removed = objects.filter((id) => this.#queued.delete(id));
    if (removed.length === 0) return;
    for (const id of removed) evictOldest(this.#settled.add(id), settledMax);
    void this.storage.write(
      removed.map((id) => ({ table: 'meta', key: keyPrefix + id, delete: true })),
    );
  }

  async #run(): Promise<void> {
    const { scope } = this;
    if (this.#isRunning) return;
    this.#isRunning = true;
    for (let round = 0, roundMs = 0; this.#queued.size > 0; round++) {
      if (!(await scope.sleep(pauseAfterMs(roundMs, this.#queued.size)))) break;
      const startedAt = scope.now();
      await this.#offerAll(round);
      roundMs = scope.now() - startedAt;
    }
    this.#isRunning = false;
  }

  async #offerAll(round: number): Promise<void> {
    const { targets } = this;
    const groups = await targets.storingGroups(round);
    for (const id of this.#queued) {
      assert(!this.#settled.has(id), 'a settled upload is not offered again');
      const replicated = await targets.isReplicated(id);
      // An object that is no longer found has expired.
      const isSettled = replicated.ok
        ? replicated.value || (await targets.copyToAnyOf(groups, [id])) !== undefined
        : replicated.fault.code === 'not-found';
      if (this.scope.isClosed) return;
      if (isSettled) this.remove([id]);
    }
  }
}
