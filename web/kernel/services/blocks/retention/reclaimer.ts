// Gathers the facts that decide the retention of this store's objects, drops what may go, and evicts
// jobs and overdue files when the store is full.
import { isResultType } from '../../../../protocol/formats/result-metadata.ts';
import { isHex64, objectId, type IdentityId, type ObjectId } from '../../../../lib/ids.ts';
import { expiryGraceMs } from '../../../../protocol/limits.ts';
import { shardBundleType } from '../../../../protocol/objects/shard-bundle.ts';
import { codeType, isFile, itemsType } from '../../../../protocol/objects/object-manifest.ts';
import {
  jobKey,
  retentionKey,
  type JobTag,
  type RetentionRecord,
} from '../../../../protocol/objects/retention-record.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import type { ManifestSummary } from '../store/object-catalog.ts';
import type { ObjectOrigin, RetentionPolicy } from '../store/retention-policy.ts';
import { inWriteBatches } from '../store/slice-persistence.ts';
import type { SliceStore } from '../store/slice-store.ts';
import { keyOf, type RetentionTable } from './retention-table.ts';
import {
  isEvictable,
  isReleased,
  overdueSinceOf,
  retentionOf,
  type Retention,
} from '../../../../protocol/objects/retention.ts';
import type { ExpiryClock } from '../../../../platform/runtime/expiry-clock.ts';
import type { Blocklist } from '../store/blocklist.ts';
import type { Payer } from '../store/occupancy.ts';

/**
 * The expiry of the job for which an object from before format 11 was stored. Undefined if it cannot
 * be an input or result of `owner`.
 */
export function untaggedJobExpiry(
  { job, type, by, expires }: ManifestSummary,
  owner: IdentityId,
): number | undefined {
  if (job !== undefined) return undefined;
  if (isResultType(type) || type === shardBundleType) return expires - expiryGraceMs;
  return type === itemsType && by === owner ? expires : undefined;
}

export class Reclaimer implements RetentionPolicy {
  /** One at a time, or each of several writes would evict for all of them. */
  readonly #evictions = new Semaphore(1);

  constructor(
    private readonly expiryClock: Pick<ExpiryClock, 'time'>,
    private readonly table: RetentionTable,
    private readonly store: SliceStore,
    private readonly blocklist: Blocklist,
    private readonly fetchRetentionRecords: (subject: string) => Promise<void>,
  ) {}

  retentionOf(origin: ObjectOrigin, id?: ObjectId, time = this.expiryClock.time()): Retention {
    const { job, by, type = '', expires, softExpiry } = origin;
    const file = isFile({ job, type }) ? id : undefined;
    const key = job ? jobKey(job) : file && by && retentionKey(by, file);
    const holds = (file ? this.table.holdsOn(file) : []).filter(({ owner }) =>
      this.blocklist.honours(owner, file!),
    );
    const facts = {
      expires,
      softExpiry,
      items: job?.items,
      release: key === undefined ? undefined : this.table.get(key),
      heldUntil: holds.length > 0 ? Math.max(...holds.map((hold) => hold.expires)) : undefined,
      denial: this.blocklist.denialOf(origin, id)?.of,
    };
    return retentionOf(facts, time);
  }

  async lookUpRetention(origin: ObjectOrigin, id: ObjectId): Promise<Retention> {
    const { reason } = this.retentionOf(origin, id);
    if (reason === 'expired' || reason === 'denied')
      await this.fetchRetentionRecords(origin.job?.nonce ?? id);
    return this.retentionOf(origin, id);
  }

  isStopped(job: JobTag): boolean {
    const { verdict, reason } = this.retentionOf({ job });
    // Results, which name their items, still arrive after a cancel.
    return verdict === 'drop' || (reason === 'cancelled' && job.items === undefined);
  }

  evictableSince(key: string): number | undefined {
    const record = this.table.get(key);
    return isEvictable(record) ? record!.at : undefined;
  }

  overdueSince(payer: Payer): number | undefined {
    // This is asked for every slice, so what is not due yet is spared the search for its records.
    if (!payer.softExpiry || (payer.expires ?? Infinity) > this.expiryClock.time())
      return undefined;
    const job = payer.job && { owner: payer.job.owner, nonce: payer.job.nonce };
    return overdueSinceOf(this.retentionOf({ ...payer, job }, payer.id));
  }

  /** The stored objects of a retention record's subject. */
  objectsOf(record: RetentionRecord): ObjectId[] {
    if (!isHex64(record.subject)) return this.store.objectsOf(keyOf(record));
    return [objectId(record.subject)].filter((id) => this.store.facts(id) !== undefined);
  }

  /** A result's manifest stays until its job is deleted, because usage statements are made from it. */
  async apply(records: readonly RetentionRecord[]): Promise<void> {
    const { store } = this;
    const dropped: ObjectId[] = [];
    const emptied: ObjectId[] = [];
    for (const record of records) {
      if (!isReleased(record) && record.received === undefined) continue;
      for (const id of this.objectsOf(record)) {
        const facts = store.facts(id)!;
        const { verdict, reason } = this.retentionOf(facts, id);
        // A cancelled job is often corrected and submitted again.
        if (verdict !== 'drop' || (reason === 'discarded' && facts.type === codeType)) continue;
        if (reason === 'deleted' || !isResultType(facts.type)) dropped.push(id);
        else if (!store.emptied.has(id)) emptied.push(id);
      }
    }
    await Promise.all([
      store.emptyObjects(emptied),
      store.dropObjects(dropped),
      store.dropReleasedOrphans(),
    ]);
  }

  /**
   * Catches what was still being written when its retention record arrived, or a crash has left.
   */
  sweep(): Promise<void> {
    return this.apply(this.table.entries().map(({ record }) => record));
  }

  /** Only the ledger knows `itemCount`, and so whether a silent caller has all of its results. */
  async evict(record: RetentionRecord | undefined, itemCount?: number): Promise<void> {
    const { verdict } = retentionOf({ release: record, itemCount }, this.expiryClock.time());
    if (record !== undefined && verdict !== 'keep')
      await this.store.dropObjects(this.store.objectsOf(keyOf(record)));
  }

  /** `key` is that of a job, or the id of an object. */
  evictOverdue(key: string): Promise<void> {
    const { store } = this;
    const ids = isHex64(key) ? [objectId(key)] : store.objectsOf(key);
    return store.dropObjects(ids.filter((id) => store.retentionOf(id).reason === 'overdue'));
  }

  /** Any ledger can name any object, so its author and expiry must match too. */
  async dropUntagged(
    record: RetentionRecord | undefined,
    named: readonly { id: ObjectId; by: IdentityId }[],
  ): Promise<void> {
    if (record === undefined || !isReleased(record)) return;
    const own = named.filter(({ id, by }) => {
      const facts = this.store.facts(id);
      return facts?.by === by && untaggedJobExpiry(facts, record.owner) === record.expires;
    });
    await this.store.dropObjects(own.map(({ id }) => id));
  }

  makeRoom(payer: Payer, isEnough: () => boolean): Promise<boolean> {
    const { store } = this;
    return this.#evictions.run(async () => {
      for (const key of store.victimsFor(payer)) {
        if (isEnough()) return true;
        // Its owner may have retried or extended it meanwhile.
        await this.evict(this.table.get(key));
        await this.evictOverdue(key);
      }
      for (const batch of inWriteBatches([...store.emptied]))
        if (!isEnough()) await store.dropObjects(batch);
      return isEnough();
    });
  }
}
