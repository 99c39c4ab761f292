// Applies releases to this tab's store: drops what is released, and evicts the jobs that may make
// room when the store is full.
import { isResultType } from '../../../formats/result-metadata.ts';
import { isHex64, objectId, type IdentityId, type ObjectId } from '../../../lib/ids.ts';
import { expiryGraceMs } from '../../../limits.ts';
import type { Clock } from '../../../platform.ts';
import { bundleType } from '../../../protocol/objects/bundle.ts';
import { codeType, isFile, itemsType } from '../../../protocol/objects/object-manifest.ts';
import {
  isEvictable,
  isReleased,
  jobKey,
  releaseKey,
  type JobTag,
  type Release,
} from '../../../protocol/objects/release.ts';
import { Semaphore } from '../../../runtime/semaphore.ts';
import type { ManifestSummary } from '../store/object-catalog.ts';
import type { ObjectOrigin, ReleasePolicy } from '../store/release-policy.ts';
import { inWriteBatches } from '../store/slice-persistence.ts';
import type { SliceStore } from '../store/slice-store.ts';
import { keyOf, type ReleaseTable } from './release-table.ts';

/** A program may read the finished results right after it has cancelled its job. */
const discardedResultsMs = 30_000;

/**
 * The expiry of the job for which an object from before format 11 was stored. Undefined if it cannot
 * be an input or result of `owner`.
 */
export function untaggedJobExpiry(
  { job, type, by, expires }: ManifestSummary,
  owner: IdentityId,
): number | undefined {
  if (job !== undefined) return undefined;
  if (isResultType(type) || type === bundleType) return expires - expiryGraceMs;
  return type === itemsType && by === owner ? expires : undefined;
}

export class Reclaimer implements ReleasePolicy {
  /** One at a time, or each of several writes would evict for all of them. */
  readonly #evictions = new Semaphore(1);

  constructor(
    private readonly clock: Clock,
    private readonly table: ReleaseTable,
    private readonly store: SliceStore,
  ) {}

  isReleased(job: JobTag): boolean {
    return isReleased(this.table.get(jobKey(job)), job.items);
  }

  isDeleted(id: ObjectId, origin: ObjectOrigin): boolean {
    if (origin.job === undefined && !isFile(origin)) return false;
    const key = origin.job === undefined ? releaseKey(origin.by, id) : jobKey(origin.job);
    return this.table.get(key)?.state === 'deleted';
  }

  isEvictable(key: string): boolean {
    return isEvictable(this.table.get(key), this.clock.wall());
  }

  /** A result's manifest stays until its job is deleted, because usage statements are made from it. */
  async apply(releases: readonly Release[]): Promise<void> {
    const { store } = this;
    const dropped: ObjectId[] = [];
    const emptied: ObjectId[] = [];
    for (const release of releases) {
      const { subject, state, received } = release;
      if (state === 'kept' && received === undefined) continue;
      for (const id of isHex64(subject) ? [objectId(subject)] : store.objectsOf(keyOf(release))) {
        const facts = store.facts(id);
        if (facts === undefined) continue;
        if (state === 'deleted' && this.isDeleted(id, facts)) dropped.push(id);
        else if (!store.emptied.has(id) && this.#isDue(release, facts))
          (isResultType(facts.type) ? emptied : dropped).push(id);
      }
    }
    await Promise.all([
      store.emptyObjects(emptied),
      store.dropObjects(dropped),
      store.dropReleasedOrphans(),
    ]);
  }

  #isDue(release: Release, { job, type }: ManifestSummary): boolean {
    if (job === undefined || !this.isReleased(job)) return false;
    if (release.state !== 'discarded') return true;
    // A cancelled job is often corrected and submitted again.
    if (type === codeType) return false;
    const isResult = isResultType(type) || type === bundleType;
    return !isResult || this.clock.wall() - release.at >= discardedResultsMs;
  }

  /** Catches what was not due or still being written when its release arrived, or a crash has left. */
  sweep(): Promise<void> {
    return this.apply(this.table.entries().map(({ release }) => release));
  }

  async evict(release: Release | undefined): Promise<void> {
    if (release !== undefined && isEvictable(release, this.clock.wall()))
      await this.store.dropObjects(this.store.objectsOf(keyOf(release)));
  }

  /** Any ledger can name any object, so its author and expiry must match too. */
  async dropUntagged(
    release: Release | undefined,
    named: readonly { id: ObjectId; by: IdentityId }[],
  ): Promise<void> {
    if (release === undefined || !isReleased(release)) return;
    const own = named.filter(({ id, by }) => {
      const facts = this.store.facts(id);
      return facts?.by === by && untaggedJobExpiry(facts, release.owner) === release.expires;
    });
    await this.store.dropObjects(own.map(({ id }) => id));
  }

  makeRoom(owner: IdentityId, job: JobTag | undefined, isEnough: () => boolean): Promise<boolean> {
    const { store } = this;
    return this.#evictions.run(async () => {
      const spared = job && jobKey(job);
      const rank = (release: Release) => (release.owner === owner ? 0 : 1);
      const candidates = [...store.jobs()]
        .flatMap((key) => (key !== spared && this.isEvictable(key) ? [this.table.get(key)!] : []))
        .toSorted((a, b) => rank(a) - rank(b) || a.at - b.at);
      for (const release of candidates) {
        if (isEnough()) return true;
        // Its owner may have retried it meanwhile.
        await this.evict(this.table.get(keyOf(release)));
      }
      for (const batch of inWriteBatches([...store.emptied]))
        if (!isEnough()) await store.dropObjects(batch);
      return isEnough();
    });
  }
}
