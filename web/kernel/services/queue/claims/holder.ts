// The holder's side of the queue: stores the slices and locks of the records that name this store,
// and makes them durable before it replies, unless their job is transient.
import { assert } from '../../../../lib/assert.ts';
import {
  isHex64,
  isPeerId,
  recordId,
  type JobId,
  type PeerId,
  type RecordId,
} from '../../../../lib/ids.ts';
import { FaultError, success, unwrap, type Outcome } from '../../../../lib/outcome.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import {
  partsPerSubmitterMax,
  leaseMs,
  recordItemsMax,
  suspectAfterMs,
} from '../../../../protocol/limits.ts';
import type { Platform, WriteOp, WriteOptions } from '../../../../platform/ports.ts';
import {
  heldRecordSchema,
  type Labels,
  type RecordLabel,
} from '../../../../protocol/jobs/queue-record.ts';
import * as v from 'valibot';
import type { QueuedRecord, RecordIndex } from '../records/record-index.ts';
import type { QueueMembers } from '../queue-members.ts';
import { majorityOf } from '../records/holder-selection.ts';
import { decideLock, freeLock, restoredLock, type LockState } from './lock-state-machine.ts';
import { labelAgrees, decodeRecord } from '../records/record-erasure-codec.ts';

/** How many leases one identity may have at one holder, which prevents hoarding. */
export const leasesPerIdentityMax = 512;

/** Storage key for the peer id of the store's last leader tab. */
const leaderTabKey = 'queue/speaker';

/** The quota owner of records restored from this tab's own store. */
const restored = 'store';

/** How many failed deletions are queued for a retry. The next start finds the others. */
const pendingDeletesMax = 10_000;

export const submitterQuotaMessage = `A submitter may have at most ${partsPerSubmitterMax} queued parts. More are accepted as parts finish.`;

export interface LockRefusal {
  readonly granted: false;
  readonly why: 'leased' | 'decided' | 'unknown' | 'ended';
  readonly retryMs: number;
  readonly owner: PeerId | null;
}
export type LockReply =
  | {
      readonly granted: true;
      readonly fence: number;
      readonly leaseMs: number;
      readonly slice: Uint8Array;
    }
  | LockRefusal;
/** The holder does not have it, or no longer does. */
export const isGone = ({ why }: LockRefusal): boolean => why !== 'leased';
const refusal = (reason: 'decided' | 'unknown', retryMs = 0): LockRefusal => ({
  granted: false,
  why: reason,
  retryMs,
  owner: null,
});

/**
 * Why a label is invalid; undefined if it is valid. `itemsOf` gives the item count of known jobs.
 */
function validateLabel(
  { job, range: [first, end], k, holders }: RecordLabel,
  itemsOf: (job: JobId) => number | undefined,
): string | undefined {
  const items = itemsOf(job);
  if (items !== undefined && end > items) return 'The job has no such items.';
  if (end - first > recordItemsMax) return `A part has at most ${recordItemsMax} items.`;
  if (new Set(holders).size !== holders.length) return 'A holder is named twice.';
  if (k > majorityOf(holders.length))
    return 'The part needs more slices than a majority of its holders has.';
  return undefined;
}

export interface InsertResult {
  /** How many of the sent parts are now present, including duplicates. */
  readonly kept: number;
  readonly refused: number;
  /** The reason for the first refusal; '' if there was none. */
  readonly why: string;
  readonly added: readonly QueuedRecord[];
}

export class RecordHolder {
  readonly #locks = new Map<RecordId, LockState>();
  readonly #leases = new Map<string, number>();
  /**
   * Parts that are being written. Lock requests wait for them; otherwise an early claimant would
   * get 'unknown' and back off for a second.
   */
  readonly #arriving = new Map<RecordId, Promise<InsertResult>>();
  /** Records that have ended and are still in the store. */
  readonly #pendingDeletes = new Set<RecordId>();
  /** Locks restored from storage. This tab may never have seen their owners. */
  readonly #restored = new Set<RecordId>();
  #loadedAt = Infinity;
  readonly #isLeaderTab: boolean;

  constructor(
    private readonly platform: Platform,
    private readonly records: RecordIndex,
    private readonly group: QueueMembers,
    private readonly itemsOf: (job: JobId) => number | undefined,
    /** How many more parts of all jobs by the same submitter may be kept here. */
    private readonly quotaLeft: (job: JobId) => number,
    private readonly isTransient: (job: JobId) => boolean,
  ) {
    this.#isLeaderTab = platform.profileRole !== 'second';
  }

  /**
   * Restores records and locks from storage. Unreadable records are dropped, and the stewards
   * append their items again.
   */
  async load(): Promise<void> {
    if (!this.#isLeaderTab) return;
    const { storage, clock } = this.platform;
    const stored = await storage.entries('records', '');
    const locks = await storage.entries('locks', '');
    const lastLeader = await storage.get('meta', leaderTabKey);
    if (!stored.ok || !locks.ok) return;
    for (const [key, bytes] of stored.value) {
      if (!isHex64(key)) continue;
      const id = recordId(key);
      const held = v.safeParse(
        heldRecordSchema,
        bytes instanceof Uint8Array ? decodeWire(bytes) : undefined,
      );
      if (!held.success || validateLabel(held.output, () => undefined) !== undefined) {
        this.#pendingDeletes.add(id);
        continue;
      }
      const { slice, v: _version, ...record } = held.output;
      if (this.records.hasCapacity(record.job, restored))
        this.records.add({ id, record, slice, charged: restored });
    }
    const ops: WriteOp[] = [{ table: 'meta', key: leaderTabKey, value: this.group.self }];
    for (const [key, value] of locks.value) {
      const lock = v.safeParse(storedLock, value);
      if (!isHex64(key) || !lock.success) continue;
      // A store has one leader tab at a time, so the previous one has ended and its leases are
      // free.
      const owner =
        lastLeader.ok && lastLeader.value === lock.output.owner ? null : lock.output.owner;
      if (owner !== lock.output.owner)
        ops.push({ table: 'locks', key, value: { fence: lock.output.fence, owner } });
      this.#set(recordId(key), restoredLock(lock.output.fence, owner, clock.now()));
      this.#restored.add(recordId(key));
    }
    // Written before this tab leases anything to itself.
    await storage.write(ops);
    this.#loadedAt = clock.now();
  }

  /** Whether this store is named in it and has a slice to give. */
  holds({ record, slice }: QueuedRecord): boolean {
    return slice !== null && record.holders.includes(this.group.selfStore());
  }

  /** The records restored from storage that are still queued. */
  restored(): QueuedRecord[] {
    return this.records
      .jobs()
      .flatMap((job) => this.records.ofJob(job).filter(({ charged }) => charged === restored));
  }

  /** Who has a live lease, as far as this holder knows. */
  ownerOf(id: RecordId): PeerId | null {
    const lock = this.#locks.get(id);
    return lock === undefined ||
      lock.owner === null ||
      this.platform.clock.now() >= lock.until ||
      this.#isLost(id, lock.owner)
      ? null
      : lock.owner;
  }

  /**
   * Whether the owner is suspected or gone. The owner of a restored lock counts as gone if it is
   * not alive `suspectAfterMs` after loading. Otherwise a reloaded holder would reserve a part for
   * a full lease for a peer that has left.
   */
  #isLost(id: RecordId, owner: PeerId): boolean {
    const late =
      this.#restored.has(id) && this.platform.clock.now() - this.#loadedAt >= suspectAfterMs;
    return this.group.isLost(owner) || (late && !this.group.isAlive(owner));
  }

  /**
   * Accepts the parts that are within the limits. Slices for this store are durable when this
   * resolves.
   * @throws FaultError 'storage' if they cannot be written
   */
  async insert(labels: Labels, charged: string, local: boolean): Promise<InsertResult> {
    const inserting = this.#insert(labels, charged, local);
    for (const { record } of labels.functions) this.#arriving.set(record, inserting);
    try {
      return await inserting;
    } finally {
      for (const { record } of labels.functions)
        if (this.#arriving.get(record) === inserting) this.#arriving.delete(record);
    }
  }

  async #insert(
    { functions, ...head }: Labels,
    charged: string,
    local: boolean,
  ): Promise<InsertResult> {
    const index = head.holders.indexOf(this.group.selfStore());
    const canStore = local || (this.platform.storage.durable && this.#isLeaderTab);
    const fresh: QueuedRecord[] = [];
    const ops: WriteOp[] = [];
    let stored = 0;
    let cause = '';
    let refused = 0;
    const quota = this.quotaLeft(head.job);
    const refuse = (reason: string) => {
      refused++;
      if (cause === '') cause = reason;
    };
    for (const { record: id, range, slice: sent } of functions) {
      if (this.records.hasEnded(id)) continue;
      const record: RecordLabel = { ...head, range };
      const slice = index >= 0 ? sent : null;
      const existing = this.records.get(id);
      if (existing !== undefined && (slice === null || existing.slice !== null)) {
        stored++;
        continue;
      }
      const error =
        validateLabel(record, this.itemsOf) ??
        (existing === undefined && !this.records.hasCapacity(head.job, charged, fresh.length)
          ? 'Too many parts are queued already.'
          : undefined) ??
        (existing === undefined && fresh.length >= quota ? submitterQuotaMessage : undefined) ??
        (slice !== null && !canStore ? 'This tab has no persistent storage.' : undefined) ??
        (slice !== null && !(await this.#isValidSlice(id, record, slice, index))
          ? 'The slice does not belong to the part.'
          : undefined);
      if (error !== undefined) {
        refuse(error);
        continue;
      }
      fresh.push({ id, record, slice, charged });
      if (slice === null) continue;
      ops.push({ table: 'records', key: id, value: encodeWire({ v: 2, ...record, slice }) });
      this.#pendingDeletes.delete(id);
    }
    if (ops.length > 0) unwrap(await this.#write(ops, { transient: this.isTransient(head.job) }));
    const added: QueuedRecord[] = [];
    for (const entry of fresh) {
      // It ended during the write; the next sweep deletes it.
      if (this.records.hasEnded(entry.id)) {
        if (entry.slice !== null) this.#pendingDeletes.add(entry.id);
        continue;
      }
      const existing = this.records.get(entry.id);
      // Forwarded records that get replaced must leave storage too. Those that stay in the index
      // are not deleted.
      for (const { id, slice } of this.records.overlapping(entry.record))
        if (slice !== null) this.#pendingDeletes.add(id);
      if (existing !== undefined) this.records.update({ ...entry, charged: existing.charged });
      else if (!this.records.add(entry)) {
        refuse('The part overlaps another part of the same append.');
        if (entry.slice !== null) this.#pendingDeletes.add(entry.id);
        continue;
      }
      stored++;
      added.push(entry);
    }
    return { kept: stored, refused, why: cause, added };
  }

  /**
   * Replaces a label that the record's body contradicts. Returns the new entry, if the true label
   * is valid.
   */
  async correct(id: RecordId, record: RecordLabel): Promise<QueuedRecord | undefined> {
    const before = this.records.remove(id, false);
    if (before === undefined) return undefined;
    const store = this.group.selfStore();
    const index = record.holders.indexOf(store);
    const slice =
      index >= 0 && before.record.holders.indexOf(store) === index ? before.slice : null;
    const entry = { id, record, slice, charged: before.charged };
    if (validateLabel(record, this.itemsOf) !== undefined || !this.records.add(entry)) {
      if (before.slice !== null) this.#pendingDeletes.add(id);
      await this.remove([id], true);
      return undefined;
    }
    if (slice !== null)
      await this.#write([
        { table: 'records', key: id, value: encodeWire({ v: 2, ...record, slice }) },
      ]);
    else if (before.slice !== null)
      await this.#write([{ table: 'records', key: id, delete: true }]);
    return entry;
  }

  /**
   * A copy can be checked against its id. A coded slice can be checked only by claimants, who also
   * have the others.
   */
  async #isValidSlice(
    id: RecordId,
    record: RecordLabel,
    slice: Uint8Array,
    index: number,
  ): Promise<boolean> {
    if (record.k > 1) return true;
    const opened = await decodeRecord(
      this.platform.digest,
      id,
      record,
      new Map([[index, slice]]),
      index,
    );
    return opened !== undefined && labelAgrees(record, opened.body);
  }

  /** The first half of lock-read-delete (rule 3). @throws FaultError 'storage', 'overloaded' */
  async lock(id: RecordId, by: PeerId): Promise<LockReply> {
    // Only waits: errors go to the record's sender.
    if ((this.records.get(id)?.slice ?? null) === null)
      await this.#arriving.get(id)?.catch(() => undefined);
    const entry = this.records.get(id);
    if (entry === undefined || entry.slice === null || !this.holds(entry))
      return refusal(this.records.hasEnded(id) ? 'decided' : 'unknown');
    const before = this.#locks.get(id) ?? freeLock;
    const [after, decision] = decideLock(
      before,
      { kind: 'lock', by, ownerLost: before.owner !== null && this.#isLost(id, before.owner) },
      this.platform.clock.now(),
    );
    if (decision.kind === 'leased')
      return { granted: false, why: 'leased', retryMs: decision.retryMs, owner: decision.owner };
    assert(decision.kind === 'granted', 'a lock that is not leased is granted');
    assert((this.ownerOf(id) ?? by) === by, 'a live lease is never granted to another peer');
    if (before.owner !== by && (this.#leases.get(identityPart(by)) ?? 0) >= leasesPerIdentityMax)
      throw new FaultError('overloaded', 'The identity has too many leases at this holder.');
    // Set in memory first, to exclude concurrent claimants. The fencing number is not revealed
    // before it is durable.
    this.#set(id, after);
    const written = await this.#write(
      [{ table: 'locks', key: id, value: { fence: after.fence, owner: after.owner } }],
      { transient: this.isTransient(entry.record.job) },
    );
    if (!written.ok) {
      if (this.#locks.get(id) === after)
        this.#set(id, { fence: after.fence, owner: null, until: 0 });
      unwrap(written);
    }
    if (this.records.get(id) === undefined) return refusal('decided');
    return { granted: true, fence: decision.fence, leaseMs, slice: entry.slice };
  }

  /**
   * Renews the leases that the requester still owns, and returns their records. Expiry times are
   * not persisted, because a restart grants a full lease anyway.
   */
  renew(locks: readonly { record: RecordId; fence: number }[], by: PeerId): RecordId[] {
    return locks.flatMap(({ record, fence }) => {
      const before = this.#locks.get(record);
      if (before === undefined || this.records.get(record) === undefined) return [];
      const [after, decision] = decideLock(
        before,
        { kind: 'renew', by, fence },
        this.platform.clock.now(),
      );
      if (decision.kind !== 'renewed') return [];
      this.#set(record, after);
      return [record];
    });
  }

  /** Returns the released records. A stale fencing number releases nothing. */
  async release(
    locks: readonly { record: RecordId; fence: number }[],
    by: PeerId,
  ): Promise<RecordId[]> {
    const released: RecordId[] = [];
    const ops: WriteOp[] = [];
    for (const { record, fence } of locks) {
      const before = this.#locks.get(record);
      if (before === undefined) continue;
      const [after, decision] = decideLock(
        before,
        { kind: 'release', by, fence },
        this.platform.clock.now(),
      );
      if (decision.kind !== 'released') continue;
      this.#set(record, after);
      released.push(record);
      ops.push({ table: 'locks', key: record, value: { fence: after.fence, owner: null } });
    }
    // If the release is not written, that only costs the length of a lease after a restart.
    if (ops.length > 0) await this.#write(ops);
    return released;
  }

  /**
   * The owner is done (rule 5c). True if the record may be deleted.
   * @throws FaultError 'conflict' if the fencing number is stale
   */
  mayEnd(id: RecordId, by: PeerId, fence: number): boolean {
    const entry = this.records.get(id);
    if (entry === undefined || !this.holds(entry)) return false;
    const [, decision] = decideLock(
      this.#locks.get(id) ?? freeLock,
      { kind: 'end', by, fence },
      this.platform.clock.now(),
    );
    if (decision.kind === 'superseded')
      throw new FaultError('conflict', 'The part has since been leased to another peer.');
    assert(decision.kind === 'ended', 'the current owner may end its part');
    return true;
  }

  /**
   * Removes records and their locks from memory and storage. The next call retries failed
   * deletions, so that no ended record stays on disk.
   */
  async remove(ids: readonly RecordId[], ended: boolean): Promise<void> {
    // A retry goes alone: the write with which it failed may have been too large for the disk.
    const deferrable = this.#pendingDeletes.size === 0;
    let transient = deferrable;
    for (const id of ids) {
      const entry = this.records.remove(id, ended);
      transient &&= entry !== undefined && this.isTransient(entry.record.job);
      if (entry !== undefined && this.holds(entry)) this.#pendingDeletes.add(id);
      if (this.#locks.has(id)) {
        this.#set(id, undefined);
        this.#pendingDeletes.add(id);
      }
    }
    const deletes = [...this.#pendingDeletes].filter((id) => this.records.get(id) === undefined);
    this.#pendingDeletes.clear();
    if (deletes.length === 0) return;
    const written = await this.#write(
      deletes.flatMap((key): WriteOp[] => [
        { table: 'records', key, delete: true },
        { table: 'locks', key, delete: true },
      ]),
      { transient, deferrable },
    );
    if (!written.ok)
      for (const id of deletes.slice(0, pendingDeletesMax)) this.#pendingDeletes.add(id);
  }

  /** A second tab of the profile does not write to the store: what it holds ends with its page. */
  #write(ops: readonly WriteOp[], options?: WriteOptions): Promise<Outcome<void>> {
    return this.#isLeaderTab
      ? this.platform.storage.write(ops, options)
      : Promise.resolve(success(undefined));
  }

  #set(id: RecordId, lock: LockState | undefined): void {
    const count = (owner: PeerId | null | undefined, by: number) => {
      if (owner === null || owner === undefined) return;
      const key = identityPart(owner);
      const left = (this.#leases.get(key) ?? 0) + by;
      assert(left >= 0, 'every lease is counted for its owner');
      if (left > 0) this.#leases.set(key, left);
      else this.#leases.delete(key);
    };
    const before = this.#locks.get(id) ?? freeLock;
    assert(lock === undefined || lock.fence >= before.fence, 'a fencing number never falls');
    this.#restored.delete(id);
    count(before.owner, -1);
    count(lock?.owner, 1);
    if (lock === undefined) this.#locks.delete(id);
    else this.#locks.set(id, lock);
  }
}

/** A peer id begins with half of its identity. */
const identityPart = (peer: PeerId) => peer.slice(0, 32);

const storedLock = v.object({
  fence: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  owner: v.nullable(v.custom<PeerId>((value) => typeof value === 'string' && isPeerId(value))),
});
