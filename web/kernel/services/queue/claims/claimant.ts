// The claimant's side of the queue: requests the next part from its holders, renews the leases, and
// announces what it owns (rules 3 and 4).
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId, PeerId, RecordId, StoreId } from '../../../../lib/ids.ts';
import type { Outcome } from '../../../../lib/outcome.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import {
  claimRetryMsMax,
  groupPeersMax,
  leaseMs,
  leaseOwnerShare,
  leaseRenewEveryMs,
} from '../../../../protocol/limits.ts';
import { queueContract, type Claim } from '../../../../protocol/contracts/queue.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { RecordBody } from '../../../../protocol/jobs/queue-record.ts';
import { ClaimBackoff } from './claim-backoff.ts';
import type { QueuedRecord, RecordIndex } from '../records/record-index.ts';
import {
  chooseNextRecord,
  SenderBackoff,
  maxRankAfter,
  claimSlotMs,
  claimSlotsMax,
  claimVerdictOf,
} from './claim-order.ts';
import type { QueueMembers } from '../queue-members.ts';
import type { ClaimHints } from './hint-batcher.ts';
import { isGone, type LockReply, type LockRefusal } from './holder.ts';
import { majorityOf } from '../records/holder-selection.ts';
import { LeaseReleaser } from './lease-releaser.ts';
import type { RunTable } from './run-table.ts';
import {
  forgedAmong,
  labelAgrees,
  decodeRecord,
  type DecodedRecord,
} from '../records/record-erasure-codec.ts';

/** How long to wait for the first holder before asking the others. */
const probeTimeoutMs = 300;
/** How long to wait for a lease: briefly, unless that holder's disk has just needed longer. */
const lockTimeoutMs = 1_500;
const slowLockTimeoutMs = leaseMs / 2;
/** How many records one call tries before it reports that none is available. */
const attemptsPerCallMax = 6;
const waitingCountMax = 1_000;
const ownClaimsMax = 1_024;
const locksPerMessage = 256;
/**
 * A decided part is stopped only after this delay, because this tab's own commit may be what
 * decided it.
 */
const decidedGraceMs = 500;

interface OwnClaim {
  readonly entry: QueuedRecord;
  /** What each holder has granted. Only these are renewed. */
  readonly fences: Map<StoreId, number>;
  stopAt: number;
  readonly expiry: Timer;
  ended: boolean;
  /** Whether the part was finished. A late grant is then finished too, not released. */
  done: boolean;
}

/** What a claimant finds out about a record, for others to act on. */
export interface ClaimantListener {
  /** No majority has renewed these leases, or their items turn out to be running already. */
  lost(ids: readonly RecordId[]): void;
  /** A majority of its holders does not know the record, or no longer does. */
  vanished(id: RecordId): void;
  /** This store's slice does not belong to the record. */
  forged(id: RecordId, store: StoreId): void;
  /** The label does not match the record, but its body could be read. */
  lied(entry: QueuedRecord, body: RecordBody): void;
}

export class Claimant {
  readonly #claims = new Map<RecordId, OwnClaim>();
  readonly #claiming = new Set<RecordId>();
  /** Until when this tab skips a record. */
  readonly #avoid = new Map<RecordId, number>();
  /** Records that are skipped for a while, as long as another with the same items has an owner. */
  readonly #duplicates = new Map<RecordId, { readonly of: RecordId; readonly until: number }>();
  /** The announced owner of each record. Only advisory, and expires after one lease. */
  readonly #hinted = new Map<RecordId, { owner: PeerId; until: number }>();
  /** Records whose holders have all replied, and whose slices do not decode. */
  readonly #unreadable = new Set<RecordId>();
  /** The stores whose latest reply was slow, or did not come in time. */
  readonly #slowStores = new Set<StoreId>();
  readonly #backoff = new ClaimBackoff();
  /** Since when a record has been free without a break. */
  readonly #freeSince = new Map<RecordId, number>();
  readonly #senderBackoff = new SenderBackoff();
  /** Wakes the claims that wait for their slot. */
  readonly #slotWaiters = new Set<(isOpen: boolean) => void>();
  readonly #releases: LeaseReleaser;

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly records: RecordIndex,
    private readonly runs: RunTable,
    private readonly group: QueueMembers,
    private readonly hints: ClaimHints,
    private readonly listener: ClaimantListener,
  ) {
    this.#releases = new LeaseReleaser(context, group);
  }

  start(): void {
    this.context.scope.every(leaseRenewEveryMs, () => this.#renewAll());
    this.context.scope.defer(() => this.#claims.clear());
  }

  /** This tab's claims, as the scheduler knows them. */
  list(): Claim[] {
    return [...this.#claims.values()].filter(({ ended }) => !ended).map((claim) => claimOf(claim));
  }

  owned(): RecordId[] {
    return [...this.#claims.keys()];
  }

  /** The owner, as far as this tab knows. */
  ownerOf(id: RecordId): PeerId | null {
    if (this.#claims.has(id) || this.#claiming.has(id)) return this.context.self.peer;
    const hint = this.#hinted.get(id);
    if (hint === undefined) return null;
    if (this.context.platform.clock.now() < hint.until && !this.group.isLost(hint.owner))
      return hint.owner;
    this.#hinted.delete(id);
    // The owner is lost and the next one resumes its work, so claims need not be staggered.
    this.#freeSince.set(id, -Infinity);
    return null;
  }

  /** A member announces what it owns and has released. Valid for one lease. */
  onHints(
    from: PeerId,
    owned: readonly RecordId[],
    released: readonly RecordId[],
    isSuccessor = false,
  ): void {
    const until = this.context.platform.clock.now() + leaseMs;
    for (const id of owned) {
      const entry = this.records.get(id);
      if (entry === undefined) continue;
      if (!this.#hinted.has(id)) this.#avoidDuplicatesOf(entry);
      this.#hinted.set(id, { owner: from, until });
      this.#freeSince.delete(id);
    }
    for (const id of released) {
      if (this.#hinted.get(id)?.owner === from) this.#hinted.delete(id);
      this.#backoff.reset(id);
      if (isSuccessor && this.records.get(id) !== undefined) this.#freeSince.set(id, -Infinity);
    }
  }

  /**
   * How many records have no known owner and are not avoided by this tab. Counts only up to a
   * bound.
   */
  waiting(jobs: Iterable<JobId>): number {
    let count = 0;
    for (const job of jobs) {
      for (const entry of this.records.ofJob(job)) {
        if (this.#isFree(entry) && ++count >= waitingCountMax) return count;
      }
    }
    return count;
  }

  /**
   * Claims the next part among `jobs`, or null. `tried`: whether holders were asked. `delayMsOf`:
   * how long a newly free part is left to others.
   */
  async claim(
    jobs: readonly JobId[],
    delayMsOf: (job: JobId) => number,
  ): Promise<{ readonly claim: Claim | null; readonly tried: boolean }> {
    const { scope, platform } = this.context;
    let tried = false;
    for (let tries = 0; tries < attemptsPerCallMax && this.#claims.size < ownClaimsMax; tries++) {
      if (tries > 0 && !(await scope.sleep(platform.random.fraction() * claimRetryMsMax))) break;
      let entry = this.#next(jobs, delayMsOf);
      const lastSlotAt = scope.now() + claimSlotsMax * claimSlotMs;
      while (entry === 'soon' && scope.now() <= lastSlotAt && (await this.#nextSlot())) {
        entry = this.#next(jobs, delayMsOf);
      }
      if (entry === 'soon') continue;
      if (entry === undefined) break;
      tried = true;
      const claim = await this.#tryClaim(entry);
      if (claim !== undefined) return { claim: claimOf(claim), tried };
    }
    return { claim: null, tried };
  }

  /** This tab may rank first on a new record, so claims that wait for their slot look again. */
  onQueueChanged(): void {
    for (const wake of this.#slotWaiters) wake(true);
  }

  /** Resolves to false once the service has stopped. */
  #nextSlot(): Promise<boolean> {
    return new Promise((resolve) => {
      const wake = (isOpen: boolean) => {
        this.#slotWaiters.delete(wake);
        resolve(isOpen);
      };
      this.#slotWaiters.add(wake);
      void this.context.scope.sleep(claimSlotMs).then(wake);
    });
  }

  /**
   * The next free record, with those of deferred senders last. 'soon': one is free, but this tab's
   * slot has not come yet.
   */
  #next(
    jobs: readonly JobId[],
    delayMsOf: (job: JobId) => number,
  ): QueuedRecord | 'soon' | undefined {
    const now = this.context.platform.clock.now();
    const claimants = this.group.claimants();
    let soon = false;
    // A clock that moves on during the search must not make a record's time negative.
    const claimableMs = ({ id, record }: QueuedRecord) =>
      Math.max(0, now - (this.#freeSince.get(id) ?? now)) - delayMsOf(record.job);
    const maxRankOf = (entry: QueuedRecord) => {
      const maxRank = maxRankAfter(claimableMs(entry));
      soon ||= maxRank !== Infinity;
      return maxRank;
    };
    const among = (includes: (entry: QueuedRecord) => boolean) => {
      for (const job of jobs) {
        const entry = chooseNextRecord(
          this.records.ofJob(job),
          (one) => includes(one) && this.#isFree(one) && claimableMs(one) >= 0,
          this.context.self.peer,
          claimants,
          maxRankOf,
        );
        if (entry !== undefined) return entry;
      }
      return undefined;
    };
    const found = among(({ charged }) => !this.#senderBackoff.isDeferred(charged, now));
    if (found !== undefined) return found;
    for (const deferred of this.#senderBackoff.deferred(now)) {
      const entry = among(({ charged }) => charged === deferred);
      if (entry !== undefined) return entry;
    }
    return soon ? 'soon' : undefined;
  }

  /**
   * Whether the record is unreadable or no majority of its holders responds, so that its items must
   * be appended again (rule 7).
   */
  isLost(id: RecordId): boolean {
    return this.#unreadable.has(id) || this.#backoff.isLost(id, this.context.platform.clock.now());
  }

  onSuperseded(ids: readonly RecordId[]): void {
    const own = [...new Set(ids)].filter((id) => this.#claims.has(id));
    if (own.length > 0) this.listener.lost(own);
  }

  /** Retries the parts that were out of reach without these stores. */
  onStoresBack(stores: ReadonlySet<StoreId>): void {
    if (stores.size === 0) return;
    const isHeldThere = (id: RecordId) =>
      this.records.get(id)?.record.holders.some((store) => stores.has(store)) === true;
    this.#backoff.onHoldersBack(this.context.platform.clock.now(), isHeldThere);
  }

  /**
   * With 'done' the holders delete the record; with 'release' they unlock it. Does nothing if there
   * is no such claim.
   */
  end(id: RecordId, how: 'done' | 'release', avoidMs: number): void {
    if (avoidMs > 0) this.#avoid.set(id, this.context.platform.clock.now() + avoidMs);
    const claim = this.#claims.get(id);
    if (claim === undefined) return;
    this.#drop(claim);
    claim.done = how === 'done';
    // The events that have ended the record here reach all members, who then drop it unasked.
    if (claim.done && claim.ended) return;
    for (const [store, fence] of claim.fences) this.#endLease(id, store, fence, how);
    if (how === 'done') this.hints.ended(id);
    else this.hints.released(id);
  }

  /**
   * The job has ended, or the items were decided. Ends this tab's claim too: immediately, or after
   * a grace period for its commit.
   */
  recordEnded(id: RecordId, immediately: boolean): void {
    this.#hinted.delete(id);
    this.#avoid.delete(id);
    this.#backoff.reset(id);
    const claim = this.#claims.get(id);
    if (claim === undefined || claim.ended) return;
    claim.ended = true;
    const stop = () => {
      if (this.#claims.get(id) === claim) this.#lose(claim);
    };
    if (immediately) stop();
    else this.context.platform.clock.after(decidedGraceMs, stop);
  }

  /** Evicts expired entries, so that memory stays bounded. */
  sweep(): void {
    const now = this.context.platform.clock.now();
    for (const [id, until] of this.#avoid) if (now >= until) this.#avoid.delete(id);
    for (const [id, { until }] of this.#hinted) if (now >= until) this.#hinted.delete(id);
    for (const [id, { until }] of this.#duplicates) if (now >= until) this.#duplicates.delete(id);
    for (const id of this.#unreadable)
      if (this.records.get(id) === undefined) this.#unreadable.delete(id);
    for (const id of this.#freeSince.keys())
      if (this.records.get(id) === undefined) this.#freeSince.delete(id);
  }

  /** Covers the time from a claim until its run is announced, or its items are decided. */
  #avoidDuplicatesOf({ id, record: { job, round, range } }: QueuedRecord): void {
    const until = this.context.scope.now() + leaseMs;
    for (const { id: other, record } of this.records.ofJob(job)) {
      if (record.range[0] > range[0]) break;
      const isDuplicate =
        record.range[0] === range[0] && record.range[1] === range[1] && record.round === round;
      if (isDuplicate && other !== id) this.#duplicates.set(other, { of: id, until });
    }
  }

  #isFree(entry: QueuedRecord): boolean {
    const until = this.#avoid.get(entry.id);
    const now = this.context.platform.clock.now();
    if ((until !== undefined && now < until) || this.#backoff.isBackingOff(entry.id, now))
      return false;
    // Each attempt would fail, and defer the sound records of the same sender.
    if (this.group.holdersLost(entry.record.holders, now)) return false;
    const duplicate = this.#duplicates.get(entry.id);
    if (duplicate !== undefined && this.ownerOf(duplicate.of) !== null) return false;
    const free = this.ownerOf(entry.id) === null && !this.runs.covers(entry);
    if (!free) this.#freeSince.delete(entry.id);
    else if (!this.#freeSince.has(entry.id)) this.#freeSince.set(entry.id, now);
    return free;
  }

  #lock(store: StoreId, record: RecordId): Promise<Outcome<LockReply>> | undefined {
    const peer = this.group.peerOf(store);
    // A claim would stay undecided until its request to a suspected holder had timed out.
    if (peer === undefined || !this.group.isAlive(peer)) return undefined;
    const askedAt = this.context.scope.now();
    const timeoutMs = this.#slowStores.has(store) ? slowLockTimeoutMs : lockTimeoutMs;
    return this.context
      .ask(queueContract.acquireLock, { record }, { peer, timeoutMs })
      .then((reply) => {
        if (this.context.scope.now() - askedAt < lockTimeoutMs / 2) this.#slowStores.delete(store);
        else evictOldest(this.#slowStores.add(store), groupPeersMax);
        return reply.ok ? { ok: true, value: reply.value.body } : reply;
      });
  }

  /** Whether other claimants are likely to request or own the record. */
  #isContended({ id }: QueuedRecord): boolean {
    const claimants = this.group.claimants();
    return (
      claimants.length > 1 &&
      (this.#backoff.failureCount(id) > 0 ||
        rendezvousRank(id, this.context.self.peer, claimants) > 0)
    );
  }

  /**
   * Requests the lease from one holder before the others. Most losers then learn with one message
   * that the part is taken, and the winner there usually wins everywhere, so votes are seldom
   * split. The next attempt starts with another holder, because one may lie. A single holder is
   * trusted only when it reports the part as leased.
   */
  async #probeOneHolder({ id, record: { holders } }: QueuedRecord) {
    const from = this.#backoff.failureCount(id);
    const order = holders.map((_, i) => (i + from) % holders.length);
    // Skip suspected holders. If there is no other, all are asked in parallel.
    const index = order.find((at) => {
      const peer = this.group.peerOf(holders[at]!);
      return peer !== undefined && this.group.isAlive(peer);
    });
    if (index === undefined) return undefined;
    const reply = this.#lock(holders[index]!, id);
    const late = this.context.scope.sleep(probeTimeoutMs).then(() => undefined);
    const response = await Promise.race([reply, late]);
    const refusal =
      response?.ok === true && !response.value.granted && response.value.why === 'leased'
        ? response.value
        : undefined;
    return { index, reply, refusal };
  }

  /**
   * Requests leases from all holders, after a probe if the part is contended, until the replies
   * decide the claim. Late grants are added or released.
   */
  async #tryClaim(entry: QueuedRecord): Promise<OwnClaim | undefined> {
    const { clock, digest } = this.context.platform;
    const { id, record } = entry;
    const { holders, k } = record;
    this.#claiming.add(id);
    // Measured from before the request, so that no holder's lease ends earlier (rule 4).
    const requestedAt = clock.now();
    const first = this.#isContended(entry) ? await this.#probeOneHolder(entry) : undefined;
    if (first?.refusal !== undefined) {
      this.#claiming.delete(id);
      this.#refused(
        entry,
        { granted: 0, pending: holders.length - 1 },
        [first.refusal],
        clock.now(),
      );
      return undefined;
    }
    const tally = {
      holders: holders.length,
      k,
      granted: 0,
      slices: 0,
      read: false,
      pending: holders.length,
    };
    const fences = new Map<StoreId, number>();
    const slices = new Map<number, Uint8Array>();
    const refusals: LockRefusal[] = [];
    let opened: DecodedRecord | undefined;
    let isLabelFalse = false;
    let state: 'open' | 'refused' | OwnClaim = 'open';
    const requests = holders.map((store, index) => ({
      store,
      reply: index === first?.index ? first.reply : this.#lock(store, id),
    }));
    const reportForged = (index: number) => this.listener.forged(id, holders[index]!);
    const read = async (index: number, slice: Uint8Array) => {
      slices.set(index, slice);
      if (opened !== undefined) {
        if (!isLabelFalse)
          for (const forged of forgedAmong(new Map([[index, slice]]), opened)) reportForged(forged);
        return;
      }
      const found = await decodeRecord(digest, id, record, slices, index);
      if (found === undefined || opened !== undefined) return;
      opened = found;
      isLabelFalse = !labelAgrees(record, found.body);
      tally.read = !isLabelFalse;
      // If the label is false, the holders' order in it says nothing about their slices.
      if (!isLabelFalse) for (const forged of forgedAmong(slices, found)) reportForged(forged);
    };
    const claim = await new Promise<OwnClaim | undefined>((resolve) => {
      const settle = () => {
        if (state !== 'open') return;
        const verdict = isLabelFalse ? 'refused' : claimVerdictOf(tally);
        if (verdict === 'open') return;
        if (verdict !== 'owned') {
          state = 'refused';
          for (const [store, fence] of fences) this.#endLease(id, store, fence, 'release');
          resolve(undefined);
          return;
        }
        const stopAt = requestedAt + leaseOwnerShare * leaseMs;
        const expiry = new Timer(clock, () => this.#checkExpiry(id));
        state = { entry, fences, stopAt, expiry, ended: false, done: false };
        resolve(state);
      };
      const onReply = async (
        store: StoreId,
        index: number,
        reply: Outcome<LockReply> | undefined,
      ) => {
        if (reply?.ok === true && reply.value.granted) {
          const { fence, slice } = reply.value;
          await read(index, slice);
          if (state === 'open') {
            fences.set(store, fence);
            tally.granted++;
            tally.slices++;
          } else if (typeof state === 'object' && this.#claims.get(id) === state)
            fences.set(store, fence);
          else
            this.#endLease(
              id,
              store,
              fence,
              typeof state === 'object' && state.done ? 'done' : 'release',
            );
        } else if (reply?.ok === true && !reply.value.granted) refusals.push(reply.value);
        tally.pending--;
        settle();
        if (state === 'refused' && tally.pending === 0 && !isLabelFalse)
          this.#allRefused(entry, refusals);
      };
      for (const [index, { store, reply }] of requests.entries()) {
        if (reply === undefined) void onReply(store, index, undefined);
        else void reply.then((outcome) => onReply(store, index, outcome));
      }
    });
    this.#claiming.delete(id);
    const now = clock.now();
    if (claim === undefined) {
      const unreadable = claimVerdictOf(tally) === 'unreadable';
      if (isLabelFalse || unreadable) this.#senderBackoff.failed(entry.charged, now);
      else this.#refused(entry, tally, refusals, now);
      if (isLabelFalse) this.listener.lied(entry, opened!.body);
      if (unreadable && !isLabelFalse) {
        this.#unreadable.add(id);
        this.#avoid.set(id, now + leaseMs);
      }
      return undefined;
    }
    this.#senderBackoff.succeeded(entry.charged);
    this.#backoff.reset(id);
    if (this.records.get(id) === undefined || now >= claim.stopAt) {
      // The part was decided while the replies were in flight, or they took as long as a lease.
      for (const [store, fence] of claim.fences) this.#endLease(id, store, fence, 'release');
      return undefined;
    }
    this.#claims.set(id, claim);
    claim.expiry.start(claim.stopAt - now);
    this.#avoidDuplicatesOf(entry);
    this.hints.owned(id);
    return claim;
  }

  /**
   * All holders have replied. A non-holder learns of a record only once a majority has it, so if
   * most lack it, it has ended.
   */
  #allRefused({ id, record }: QueuedRecord, refusals: readonly LockRefusal[]): void {
    const holds = record.holders.includes(this.group.selfStore());
    if (
      !holds &&
      !this.#claims.has(id) &&
      2 * refusals.filter(isGone).length > record.holders.length
    )
      this.#vanish(id, this.context.platform.clock.now());
  }

  #vanish(id: RecordId, now: number): void {
    this.#avoid.set(id, now + leaseMs);
    this.listener.vanished(id);
  }

  /**
   * `granted` and `pending`: how many holders had granted the claim, and how many had not replied,
   * when it was refused.
   */
  #refused(
    { id, record, charged }: QueuedRecord,
    { granted, pending }: { readonly granted: number; readonly pending: number },
    refusals: readonly LockRefusal[],
    now: number,
  ): void {
    const holders = record.holders.length;
    const majority = majorityOf(holders);
    const gone = refusals.filter(isGone).length;
    const leased = refusals.length - gone;
    const outOfReach = granted + pending + leased < majority;
    // Neither granted nor leased to another peer: that is what fake records look like.
    if (outOfReach) this.#senderBackoff.failed(charged, now);
    // Most claims are refused before all holders reply, which may leave too few replies to know
    // whether a majority has the record.
    const noMajority =
      holders - gone < majority ? true : granted + leased >= majority ? false : undefined;
    this.#backoff.failed(
      id,
      outOfReach ? 'out-of-reach' : 'contended',
      noMajority,
      now,
      this.context.platform.random.fraction(),
    );
    if (noMajority === true && this.#backoff.hasVanished(id, now)) return this.#vanish(id, now);
    if (refusals.some(({ why }) => why === 'decided' || why === 'ended'))
      return void this.#avoid.set(id, now + leaseMs);
    // After a split vote only some holders name an owner. No peer owns the part yet, so it is
    // retried soon.
    for (const { owner, retryMs } of refusals) {
      const agreeing = refusals.filter((other) => other.owner === owner).length;
      if (owner !== null && owner !== this.context.self.peer && 2 * agreeing > holders)
        this.#hinted.set(id, { owner, until: now + Math.min(retryMs, leaseMs) });
    }
  }

  #endLease(record: RecordId, store: StoreId, fence: number, how: 'done' | 'release'): void {
    if (how === 'release') return this.#releases.release(record, store, fence);
    const peer = this.group.peerOf(store);
    // Even if this is lost, the holder drops the record once its items are decided.
    if (peer !== undefined)
      void this.context.ask(queueContract.deleteRecord, { record, fence }, { peer });
  }

  /** Renewals move `stopAt` without restarting the timer. */
  #checkExpiry(id: RecordId): void {
    const claim = this.#claims.get(id);
    if (claim === undefined) return;
    const leftMs = claim.stopAt - this.context.scope.now();
    if (leftMs > 0) claim.expiry.start(leftMs);
    else this.#lose(claim);
  }

  #drop(claim: OwnClaim): void {
    claim.expiry.cancel();
    this.#claims.delete(claim.entry.id);
  }

  #lose(claim: OwnClaim): void {
    const { id } = claim.entry;
    this.#drop(claim);
    for (const [store, fence] of claim.fences) this.#endLease(id, store, fence, 'release');
    this.hints.released(id);
    this.listener.lost([id]);
  }

  #renewAll(): void {
    const byStore = new Map<StoreId, OwnClaim[]>();
    for (const claim of this.#claims.values()) {
      if (claim.ended) continue;
      for (const store of claim.fences.keys())
        byStore.set(store, [...(byStore.get(store) ?? []), claim]);
    }
    const requestedAt = this.context.scope.now();
    const renewed = new Map<OwnClaim, number>();
    for (const [store, claims] of byStore) {
      const peer = this.group.peerOf(store);
      if (peer === undefined) continue;
      for (let i = 0; i < claims.length; i += locksPerMessage)
        void this.#renew(peer, store, claims.slice(i, i + locksPerMessage), requestedAt, renewed);
    }
  }

  async #renew(
    peer: PeerId,
    store: StoreId,
    claims: readonly OwnClaim[],
    requestedAt: number,
    renewed: Map<OwnClaim, number>,
  ): Promise<void> {
    const requests = claims.map((claim) => ({ claim, fence: claim.fences.get(store)! }));
    const locks = requests.map(({ claim, fence }) => ({ record: claim.entry.id, fence }));
    const reply = await this.context.ask(
      queueContract.renewLocks,
      { locks },
      { peer, timeoutMs: leaseRenewEveryMs },
    );
    if (!reply.ok) return;
    const held = new Set(reply.value.body.renewed);
    for (const { claim, fence } of requests) {
      if (this.#claims.get(claim.entry.id) !== claim || claim.ended) continue;
      const { holders } = claim.entry.record;
      if (held.has(claim.entry.id)) {
        renewed.set(claim, (renewed.get(claim) ?? 0) + 1);
        const pending = holders.length - renewed.get(claim)!;
        if (
          claimVerdictOf({
            holders: holders.length,
            k: 0,
            granted: renewed.get(claim)!,
            slices: 0,
            read: true,
            pending,
          }) === 'owned'
        ) {
          claim.stopAt = Math.max(claim.stopAt, requestedAt + leaseOwnerShare * leaseMs);
        }
      } else if (claim.fences.get(store) === fence) {
        claim.fences.delete(store);
        // Granted to another peer, or lost by the holder. Below a majority the claim is gone, and
        // waiting would not change that.
        if (
          claimVerdictOf({
            holders: holders.length,
            k: 0,
            granted: claim.fences.size,
            slices: 0,
            read: true,
            pending: 0,
          }) === 'refused'
        )
          this.#lose(claim);
      }
    }
  }
}

const claimOf = ({ entry, fences, stopAt }: OwnClaim): Claim => ({
  record: entry.id,
  job: entry.record.job,
  range: [...entry.record.range],
  round: entry.record.round,
  lineage: entry.record.lineage,
  fence: Math.max(...fences.values()),
  stopAt,
});
