// Drops the objects that this store must not hold, and refuses them if they are sent again.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { isResultType } from '../../../../protocol/formats/result-metadata.ts';
import { bundleObjectsMax } from '../../../../protocol/limits.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { nothingDenied, type Denied } from '../../../../protocol/operator/deny-list.ts';
import type { Self } from '../../../../platform/service.ts';
import { isSmall } from '../coding/layout.ts';
import type { SliceStore } from './slice-store.ts';
import { isFile, itemsType } from '../../../../protocol/objects/object-manifest.ts';
import type { ObjectOrigin } from './retention-policy.ts';

/**
 * Members drop bundled results at slightly different times. For at least this long, repair by a
 * slower member cannot restore them.
 */
const tombstoneMs = 30_000;
/** How many banned object ids are remembered, so that they are not stored again. */
const bannedMax = 10_000;

const bannedMessage = 'The object is no longer stored: its job was denied.';

interface Denial {
  readonly of: 'owner' | 'content';
  readonly message: string;
}

/** Undefined for what a donor has stored for an app, or for a job from before format 11. */
const knownOwnerOf = ({ job, by, type = '' }: ObjectOrigin): IdentityId | undefined =>
  job?.owner ?? (isFile({ type }) || type === itemsType ? by : undefined);

export class Blocklist {
  #denied = nothingDenied;
  /** States that later ones have replaced, and what the user has dropped, oldest first. */
  readonly #obsolete = new Set<ObjectId>();
  /** The objects that denied jobs name, with the jobs' submitters. */
  readonly #banned = new Map<ObjectId, IdentityId>();
  /** When each result was dropped in favour of its bundle. */
  readonly #bundled = new Map<ObjectId, number>();

  constructor(
    private readonly clock: Clock,
    private readonly self: Self,
    private readonly store: SliceStore,
  ) {}

  async deny(list: Denied, loaded: Promise<void>): Promise<void> {
    this.#denied = list;
    await loaded;
    await this.#dropDenied([...this.store.objects()]);
  }

  async dropObsolete(ids: readonly ObjectId[]): Promise<void> {
    for (const id of ids) evictOldest(this.#obsolete.add(id), bannedMax);
    await this.store.dropObjects(ids);
  }

  /** Spares what belongs to others than `owner`, because any job can name any object. */
  async ban(ids: readonly ObjectId[], owner: IdentityId): Promise<void> {
    for (const id of ids) this.#banned.set(id, owner);
    evictOldest(this.#banned, bannedMax);
    await this.#dropDenied(ids);
  }

  #dropDenied(ids: readonly ObjectId[]): Promise<void> {
    const { store } = this;
    return store.dropObjects(ids.filter((id) => store.retentionOf(id).reason === 'denied'));
  }

  /** What an identity has computed for others is theirs. The user's own data is never denied. */
  denialOf(origin: ObjectOrigin, id?: ObjectId): Denial | undefined {
    const owner = knownOwnerOf(origin);
    const isOwn = owner === this.self.identity && origin.by === owner;
    const denied = isOwn ? nothingDenied : this.#denied;
    const purge = denied.contentDenial(id ?? '') ?? denied.contentDenial(origin.by ?? '');
    if (purge !== undefined) return { of: 'content', message: purge };
    const exclusion = owner === this.self.identity ? undefined : denied.identityDenial(owner ?? '');
    if (exclusion !== undefined) return { of: 'owner', message: exclusion };
    const bannedOwner = id && this.#banned.get(id);
    return bannedOwner !== undefined && bannedOwner === (owner ?? bannedOwner)
      ? { of: 'owner', message: bannedMessage }
      : undefined;
  }

  /** Whether this identity's holds keep the file. */
  honours(holder: IdentityId, file: ObjectId): boolean {
    return this.#denied.identityDenial(holder) === undefined && this.#banned.get(file) !== holder;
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

  /** @throws FaultError if the site's operator has shut out this identity */
  checkSender(identity: IdentityId): void {
    const reason = this.#denied.identityDenial(identity);
    if (reason !== undefined) throw new FaultError('refused', reason);
  }

  /** @throws FaultError if the operator has denied this object, unless it is the user's own */
  checkReadable(id: ObjectId): void {
    const denial = this.denialOf(this.store.facts(id) ?? {}, id);
    if (denial?.of === 'content') throw new FaultError('refused', denial.message);
  }

  /**
   * The uploader keeps a denied file, but must not hand it out.
   * @throws FaultError if all of these objects are denied
   */
  checkServable(...ids: readonly ObjectId[]): void {
    const [first, ...others] = ids.map((id) => this.#denied.contentDenial(id));
    if (first !== undefined && !others.includes(undefined)) throw new FaultError('refused', first);
  }

  checkNotObsolete(id: ObjectId): void {
    if (this.#obsolete.has(id))
      throw new FaultError('refused', 'This store has dropped the object.');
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
