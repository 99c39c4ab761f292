// Finds room in a store for new data: it keeps the headroom free, and evicts what is worth less.
import type { ObjectId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import type { WriteOp, WriteOptions } from '../../../../platform/ports.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { Urgency } from '../../../../protocol/contracts/blocks.ts';
import { jobKey } from '../../../../protocol/objects/retention-record.ts';
import {
  evictableManifests,
  evictableSlices,
  manifestsFit,
  manifestsPerBatch,
  type EvictionPolicy,
} from './eviction-order.ts';
import { capacityOf, hasHeadroom, type Amount } from './headroom.ts';
import { ownerOf, type Account, type Payer } from './occupancy.ts';
import type { RetentionPolicy } from './retention-policy.ts';
import type { OrphanSlices } from './orphan-slices.ts';
import type { SliceDatabase } from './slice-database.ts';
import type { SliceIndex } from './slice-index.ts';

/** Jobs are evicted until this share of the store is free, so that the next writes fit too. */
const evictionSlack = 1 / 64;

interface StorePolicies {
  readonly releases: RetentionPolicy;
  readonly evictionPolicy: EvictionPolicy;
}

export class SpaceAllocator {
  constructor(
    private readonly index: SliceIndex,
    private readonly database: SliceDatabase,
    private readonly orphans: OrphanSlices,
    private readonly policies: StorePolicies,
  ) {}

  /** Sets room aside for data outside the store, and returns how much of `requested` fits. */
  reserve(holder: string, used: number, requested: number): Promise<number> {
    return this.index.quota.reserve(holder, used, requested, async (bytes) => {
      if (await this.#evictFor(bytes)) return;
      await this.#evictJobsFor(bytes, { by: this.index.identity });
      await this.#evictFor(bytes);
    });
  }

  /** All but cached copies, abandoned uploads, and the data of evictable jobs and files. */
  committed(): Amount {
    const { occupancy, quota } = this.index;
    const { bytes, objects } = occupancy.committed();
    return { bytes: Math.min(quota.usage().usedBytes, bytes + quota.reservedBytes), objects };
  }

  /** The user's own data may fill the store. Fault: 'storage'. */
  checkHeadroom(bytes: number, payer: Payer, urgency: Urgency): Outcome<void> {
    const { usedBytes, allowedBytes } = this.index.quota.usage();
    const objects = this.index.catalog.size;
    const plus = (held: Amount, more = 0) => ({
      bytes: held.bytes + bytes + more,
      objects: held.objects + 1,
    });
    const owner = ownerOf(payer);
    const { releases } = this.policies;
    const isCopy = urgency === 'spare' || urgency === 'repair';
    const isOverdue = releases.overdueSince(payer) !== undefined;
    const isReleased = payer.job && releases.evictableSince(jobKey(payer.job)) !== undefined;
    const { occupancy, quota } = this.index;
    const fitsAfterEvictions = () => {
      const staying = plus(occupancy.without(this.victimsFor(payer)), quota.reservedBytes);
      if (urgency === 'new' || urgency === 'transient')
        return hasHeadroom(urgency, allowedBytes, staying, plus(occupancy.committed(owner)));
      // Others' received jobs are no reason to leave data without copies, while there is room.
      const committed = plus(occupancy.committed(), quota.reservedBytes);
      return (
        hasHeadroom(urgency, allowedBytes, committed) && hasHeadroom('new', allowedBytes, staying)
      );
    };
    const fits =
      hasHeadroom(urgency, allowedBytes, plus({ bytes: usedBytes, objects })) ||
      // One evictable job displaces another only to survive, and an overdue one never does.
      (isCopy && (isOverdue || isReleased)
        ? urgency === 'repair' && !isOverdue && fitsAfterEvictions()
        : owner === this.index.identity || fitsAfterEvictions());
    if (fits) return success(undefined);
    return urgency === 'new'
      ? this.index.quota.reportFull(Math.max(bytes, allowedBytes - usedBytes + 1))
      : failure('storage', 'This store keeps its remaining room for new work.');
  }

  /** Writes data that grows the store. If the browser is out of space, evicts and retries once. */
  async writeNew(
    bytes: number,
    writes: readonly (readonly WriteOp[])[],
    payer: Payer,
    options?: WriteOptions,
  ): Promise<Outcome<void>> {
    if (this.database.isCleared)
      return failure('storage', 'The browser has cleared the data that Lull stored here.');
    // Local states, and the caches of the job that is writing, are worth more than evictable jobs.
    let evicted = this.#chooseEvictions(bytes, false, (id) => {
      const facts = this.index.catalog.facts(id);
      return (
        isLocalState(facts) || (payer.job !== undefined && facts?.job?.nonce === payer.job.nonce)
      );
    });
    // Concurrent writes may take the room that was made for this one.
    while (evicted === undefined && (await this.#evictJobsFor(bytes, payer)))
      if (this.index.quota.shortfall(bytes) <= 0) evicted = [];
    evicted ??= this.#chooseEvictions(bytes);
    if (evicted === undefined) return this.index.quota.reportFull(bytes);
    // Counted before the first await, so that concurrent writes cannot exceed the limit together.
    this.index.quota.addUsed(bytes);
    await this.database.dropSlices(evicted);
    let written: Outcome<void> = success(undefined);
    for (let at = 0, tries = 0; at < writes.length; at++) {
      written = await this.database.write(writes[at]!, options);
      if (written.ok) continue;
      if (written.fault.full !== true || tries++ > 0) break;
      this.index.quota.shrink(bytes);
      if (!(await this.#evictFor(0, true))) break;
      at--;
    }
    if (written.ok) this.index.quota.onWritten();
    else this.index.quota.addUsed(-bytes);
    return written;
  }

  async evictManifestsFor(bytes: number, payer: Payer): Promise<boolean> {
    if (manifestsFit(this.index.catalog, bytes)) return true;
    await this.database.dropManifests(evictableManifests(this.index, bytes));
    await this.evictJobs(payer, () => manifestsFit(this.index.catalog, bytes, manifestsPerBatch));
    return manifestsFit(this.index.catalog, bytes);
  }

  victimsFor(payer: Payer): Account[] {
    const { occupancy, quota } = this.index;
    return occupancy.victimsFor(payer, capacityOf(quota.usage().allowedBytes));
  }

  evictJobs(payer: Payer, isEnough: () => boolean): Promise<boolean> {
    return this.policies.releases.makeRoom(payer, isEnough);
  }

  #evictJobsFor(bytes: number, payer: Payer): Promise<boolean> {
    const wanted = bytes + evictionSlack * this.index.quota.usage().allowedBytes;
    return this.evictJobs(payer, () => this.index.quota.shortfall(wanted) <= 0);
  }

  async #evictFor(bytes: number, bestEffort = false): Promise<boolean> {
    const evicted = this.#chooseEvictions(bytes, bestEffort);
    if (evicted !== undefined) await this.database.dropSlices(evicted);
    return evicted !== undefined;
  }

  /**
   * The slices to evict so that `bytes` more fit, or undefined if too little can be freed. With
   * `bestEffort`, any amount will do.
   */
  #chooseEvictions(
    bytes: number,
    bestEffort = false,
    isSpared?: (id: ObjectId) => boolean,
  ): string[] | undefined {
    const lacking = this.index.quota.shortfall(bytes);
    if (lacking <= 0) return [];
    const chosen = new Set<string>();
    let freed = 0;
    for (const hash of evictableSlices(
      this.index,
      this.policies.evictionPolicy,
      (each) => this.orphans.isAbandoned(each),
      isSpared,
    )) {
      if (freed >= lacking) break;
      // Equal segments of one object share a slice.
      if (!chosen.has(hash)) freed += this.index.slices.get(hash)?.size ?? 0;
      chosen.add(hash);
    }
    return freed >= lacking || (bestEffort && freed > 0) ? [...chosen] : undefined;
  }
}
