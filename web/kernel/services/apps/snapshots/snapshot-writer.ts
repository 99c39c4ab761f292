// Stores and verifies the leader's snapshots. A large state is a separate object, so that the next
// snapshot can refer to it if it has not changed.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import type { AppInstanceDeps } from '../instance/app-instance.ts';
import type { SavedApp } from '../instance/saved-app.ts';
import type { RegisteredApp } from '../registry/registered-app.ts';
import type { ScratchInstances } from '../instance/scratch-instances.ts';

/** A smaller state is not worth a second object. */
const inlineBytesMax = 64 * 1024;

export interface SnapshotDeps extends AppInstanceDeps {
  /** Tells the group to drop a state object. */
  dropState(state: ObjectId): void;
}

interface LogView {
  readonly members: readonly unknown[];
  readonly snapshot: { readonly state: ObjectId | null };
}

export class SnapshotWriter {
  /** The code that was verified to restore its own snapshot, and the size of that state. */
  #verified: { readonly code: ObjectId; readonly bytes: number } | undefined;

  constructor(
    private readonly deps: SnapshotDeps,
    private readonly scratchInstances: ScratchInstances,
  ) {}

  async hash(state: Uint8Array | null): Promise<string> {
    return hexOf(await this.deps.platform.digest.sha256(state ?? new Uint8Array(0)));
  }

  /** @throws FaultError */
  async store(
    { id, manifest }: RegisteredApp,
    saved: SavedApp,
    hash: string,
    { members, snapshot }: LogView,
  ): Promise<ObjectId> {
    const { objects } = this.deps;
    const put = (content: Parameters<typeof objects.writeSnapshot>[1]) =>
      objects.writeSnapshot(id, content, manifest, Math.min(1, members.length - 1));
    if ((saved.state?.length ?? 0) <= inlineBytesMax) return put(saved);
    const previous = await objects.referenceIn(snapshot.state).catch(() => undefined);
    // Dropped objects are not accepted again, so a state that recurs must get a new id: the
    // callers' numbers differ.
    const numbers = saved.answered.map(([caller, number]) => [caller, number, []] as const);
    const reference =
      previous?.hash === hash
        ? previous
        : { hash, object: await put({ state: saved.state, answered: numbers }) };
    return put({ ...saved, state: null, reference });
  }

  /**
   * Once the log is compacted, a failing `restore` would lose all of the app's data. So a restore
   * is tested for new code, and as the state grows.
   */
  async verify(app: RegisteredApp, snapshot: ObjectId, saved: SavedApp): Promise<void> {
    const [{ code }, bytes] = [app.manifest, saved.state?.length ?? 0];
    if (
      this.#verified?.code === code &&
      bytes <= Math.max(inlineBytesMax, 1.25 * this.#verified.bytes)
    )
      return;
    await this.scratchInstances.run(app, (instance) => instance.start(snapshot));
    this.#verified = { code, bytes };
  }

  /** Drops the state of a snapshot that has been replaced, unless the next refers to it too. */
  async release(before: ObjectId | null, next: ObjectId): Promise<void> {
    const { objects, dropState } = this.deps;
    const [old, current] = await Promise.all(
      [before, next].map((id) => objects.referenceIn(id)),
    ).catch(() => []);
    if (old !== undefined && old.object !== current?.object) dropState(old.object);
  }
}
