// The uploads of this tab's staged objects. A staged object is hashed and stored here first, so that
// it has an id, and can be read, before any of it has been sent.
import type { ObjectId } from '../../../../lib/ids.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import { isStaged } from '../coding/layout.ts';
import { copiesOf } from '../holdings/object-health.ts';
import type { PlacedObject } from '../write/slice-placer.ts';
import { Seeding, type SeedingDeps } from './seeding.ts';

interface RunningSeeding {
  readonly seeding: Seeding;
  /** Resolves once its outcome shows in the holdings. */
  readonly done: Promise<void>;
}

export class Seeder {
  readonly #running = new Map<ObjectId, RunningSeeding>();
  /** If these still lack holders, a further upload is unlikely to help, and repair takes over. */
  readonly #attempted = new Set<ObjectId>();

  constructor(
    private readonly deps: SeedingDeps,
    private readonly isReplicated: (id: ObjectId) => boolean,
    private readonly onPlaced: (placed: PlacedObject) => void,
  ) {}

  get(id: ObjectId): RunningSeeding | undefined {
    return this.#running.get(id);
  }

  /** Starts the upload, if this is a staged object that only its author, this tab, can provide. */
  async seed(id: ObjectId): Promise<void> {
    const { store, bus } = this.deps;
    const [manifest, bytes] = [store.manifest(id), store.manifestBytes(id)];
    if (manifest?.by !== bus.self.identity || bytes === undefined || !isStaged(manifest)) return;
    if (isLocalState(manifest) || this.#running.has(id) || this.#attempted.has(id)) return;
    if (this.isReplicated(id) || !store.hasAllSegments(id)) return;
    const seeding = new Seeding(this.deps, id, { manifest, bytes });
    const done = this.#follow(id, manifest.size, seeding).finally(() => this.#running.delete(id));
    this.#running.set(id, { seeding, done });
    await done;
  }

  async #follow(id: ObjectId, size: number, seeding: Seeding): Promise<void> {
    const { store, bus } = this.deps;
    const { k, placements } = await seeding.done;
    if (bus.scope.isClosed) return;
    const acknowledged = placements.filter(({ to }) => to.peer !== bus.self.peer);
    const copies = copiesOf(acknowledged.length, k);
    if (copies === 0 && seeding.hasFailures) this.#attempted.add(id);
    if (copies === 0 && !seeding.isStopped) await store.retain(id);
    this.onPlaced({ id, size, k, acknowledged, copies, short: copies === 0 });
  }
}
