// Drops the objects that this store must not hold, and refuses them if they are sent again.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { isResultType } from '../../../formats/result-metadata.ts';
import { bundleObjectsMax } from '../../../limits.ts';
import type { Clock } from '../../../platform.ts';
import { nothingDenied, type Denied } from '../../../protocol/operator/deny-list.ts';
import type { Self } from '../../../service.ts';
import { isSmall } from '../coding/layout.ts';
import type { SliceStore } from './slice-store.ts';

/**
 * Members drop bundled results at slightly different times. For at least this long, repair by a
 * slower member cannot restore them.
 */
const tombstoneMs = 30_000;
/** How many banned object ids are remembered, so that they are not stored again. */
const bannedMax = 10_000;

export class Blocklist {
  #denied = nothingDenied;
  /** Objects that must not be stored, oldest first. */
  readonly #banned = new Set<ObjectId>();
  /** When each result was dropped in favour of its bundle. */
  readonly #bundled = new Map<ObjectId, number>();

  constructor(
    private readonly clock: Clock,
    private readonly self: Self,
    private readonly store: SliceStore,
  ) {}

  /** Drops what denied identities have stored. The user's own data stays. */
  async deny(list: Denied, loaded: Promise<void>): Promise<void> {
    this.#denied = list;
    await loaded;
    const of = (id: ObjectId) => this.store.facts(id)?.by;
    const gone = [...this.store.objects()].filter(
      (id) =>
        of(id) !== this.self.identity && this.#denied.identityDenial(of(id) ?? '') !== undefined,
    );
    await this.store.dropObjects(gone);
  }

  async ban(ids: readonly ObjectId[]): Promise<void> {
    for (const id of ids) {
      this.#banned.add(id);
      evictOldest(this.#banned, bannedMax);
    }
    await this.store.dropObjects(ids);
  }

  async dropBundled(results: readonly { id: ObjectId; by: IdentityId }[]): Promise<void> {
    const ids = results.flatMap(({ id, by }) => {
      const manifest = this.store.manifest(id);
      return manifest === undefined ||
        (manifest.by === by && isResultType(manifest.type) && isSmall(manifest))
        ? [id]
        : [];
    });
    for (const id of ids) this.#bundled.set(id, this.clock.now());
    evictOldest(this.#bundled, bundleObjectsMax);
    await this.store.dropObjects(ids);
  }

  /**
   * @throws FaultError where the site's operator has denied the author, or the job that the object
   * belonged to
   */
  checkDenied(by: IdentityId | undefined, id: ObjectId | undefined): void {
    const reason = by === undefined ? undefined : this.#denied.identityDenial(by);
    if (reason !== undefined) throw new FaultError('refused', reason);
    if (id !== undefined && this.#banned.has(id))
      throw new FaultError(
        'refused',
        'The object is no longer stored: its job was denied, or its item has progressed.',
      );
  }

  checkNotBundled(id: ObjectId): void {
    if (this.#bundled.has(id))
      throw new FaultError(
        'refused',
        'The result has just been moved into a bundle, and is not stored separately.',
      );
  }

  sweep(): void {
    for (const [id, at] of this.#bundled)
      if (this.clock.now() - at >= tombstoneMs) this.#bundled.delete(id);
  }
}
