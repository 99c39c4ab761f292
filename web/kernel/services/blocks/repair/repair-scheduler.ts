// Schedules repair. An object is checked whenever its holdings or the membership change. If slices
// are missing and this tab is the acting steward (rule 8), it places them, most endangered objects
// first. Each store drops its own surplus slots.
import { isResultType } from '../../../../protocol/formats/result-metadata.ts';
import type { IdentityId, ObjectId, PeerId, StoreId } from '../../../../lib/ids.ts';
import {
  recodeUpAfterMs,
  repairBurstBytes,
  repairBytesPerSecond,
  stewardDelayMs,
} from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { isLocalState } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { Urgency } from '../../../../protocol/contracts/blocks.ts';
import { storesForOthers } from '../../../../protocol/contracts/membership.ts';
import { shardBundleType } from '../../../../protocol/objects/shard-bundle.ts';
import { jobKey } from '../../../../protocol/objects/retention-record.ts';
import type { Retention } from '../../../../protocol/objects/retention.ts';
import type { ExpiryClock } from '../../../../platform/runtime/expiry-clock.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import { isSmall } from '../coding/layout.ts';
import { SliceRebuilder, type RebuildResult } from './slice-rebuilder.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import type { HoldingsSync } from '../holdings/holdings-sync.ts';
import type { HoldingsChange } from '../holdings/holdings-index.ts';
import { fillLevelOf, type MemberView } from '../member-view.ts';
import { hasStore } from '../placement-order.ts';
import type { SlicePlacer } from '../write/slice-placer.ts';
import { RecodeHysteresis } from './recode-hysteresis.ts';
import { SurplusReleaser } from './surplus-releaser.ts';
import {
  planRepair,
  type RepairSubject,
  type RepairTask,
  type RepairPlan,
  type RepairContext,
} from './repair-plan.ts';
import type { Seeder } from './seeder.ts';
import { urgencyOf } from '../store/headroom.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { Holding } from '../holdings/slot-types.ts';
import { ByteThrottle } from '../../../../platform/runtime/byte-throttle.ts';

/** Debounce delay: a tab that joins or leaves causes several views and announcements. */
export const settleMs = 500;
/** How long an object counts as new: its holders are still announcing it. */
export const freshMs = 3_000;
/**
 * The uploader of a new object places it on new members after this short delay, because it may have
 * the only copy.
 */
const newMemberDelayMs = 50;
/** Delay before retrying a failed repair, or a member that refused. */
export const retryEveryMs = 15_000;
/**
 * In a growing group, holders of missing slices may be returning. Repair waits for them until this
 * long after the last join.
 */
export const growthSettleMs = 20_000;
const growthSettleMsMax = 60_000;
const objectsPerBatch = 256;
const smallPerBatch = 256;
const factsMax = 65_536;

export interface RepairStatus {
  /** Objects that are queued for repair by this tab. */
  readonly waiting: number;
  readonly running: number;
  /** Bytes of slices sent since the page was loaded. */
  readonly doneBytes: number;
  readonly bytesPerSecond: number;
}

interface TrackedObject extends RepairSubject {
  readonly size: number;
  readonly holders: readonly StoreId[];
}

/** What the objects of one pass share. */
interface PassContext extends RepairContext {
  readonly overFairShare: (allowedMiB: number) => ReadonlySet<string>;
}

export class RepairScheduler {
  readonly #recodes = new RecodeHysteresis(recodeUpAfterMs, growthSettleMs);
  readonly #throttle: ByteThrottle;
  readonly rebuilder: SliceRebuilder;
  readonly releases: SurplusReleaser;
  readonly #facts = new Map<ObjectId, TrackedObject>();
  /** When to check each object next. */
  readonly #due = new Map<ObjectId, number>();
  /**
   * New objects, and until when their holders may still be announcing them. They are not checked
   * before that.
   */
  readonly #fresh = new Map<ObjectId, number>();
  /** Objects to repair, by how many slices they can spare, each queue in order of detection. */
  readonly #queues = new Map<number, Set<ObjectId>>();
  readonly #queuedAt = new Map<ObjectId, number>();
  /** Since when an object has lacked slices without any progress. */
  readonly #lacking = new Map<ObjectId, { since: number; held: number; lacking: number }>();
  /**
   * Objects that this tab has just uploaded to too few holders. They are repaired without waiting.
   */
  readonly #short = new Set<ObjectId>();
  /**
   * Objects that this tab has just uploaded, and until when they count as such. Their holders are
   * known without announcements.
   */
  readonly #justPut = new Map<ObjectId, number>();
  /** Objects stored before this page was loaded. Their other holders may be returning too. */
  readonly #returning = new Set<ObjectId>();
  readonly #refusing = new Map<PeerId, number>();
  readonly #suspects = new Set<PeerId>();
  /** Objects checked while a member was suspected and so could not be given a slot. */
  readonly #checkedDuringSuspicion = new Set<ObjectId>();
  #context: PassContext | undefined;
  #storesSignature = '';
  #startedAt = 0;
  #isLoaded = false;
  #checking = false;
  #working = false;
  #doneBytes = 0;
  /** The object being worked on. */
  #work: ObjectId | undefined;
  readonly #checkTimer: Timer;
  readonly #scanTimer: Timer;

  constructor(
    private readonly platform: Platform,
    private readonly bus: ScopedBus & { readonly expiryClock: ExpiryClock },
    private readonly store: SliceStore,
    private readonly memberView: MemberView,
    private readonly holdings: HoldingsSync,
    objectReader: ObjectReader,
    placer: SlicePlacer,
    private readonly ownStore: () => StoreId | null,
    private readonly changed: () => void,
    /** Called when an identity has signed false data. */
    onForged: (identity: IdentityId, what: string) => void,
    /** Whether the local copy is only a cache of an object that another group repairs. */
    private readonly isForeign: (id: ObjectId) => boolean,
    private readonly seeder: () => Seeder,
  ) {
    this.#checkTimer = new Timer(bus.scope, () => void this.#checkDue());
    this.#scanTimer = new Timer(bus.scope, () => this.#scan());
    this.#throttle = new ByteThrottle(bus.scope, repairBytesPerSecond, repairBurstBytes);
    this.releases = new SurplusReleaser(
      platform,
      bus.scope,
      store,
      objectReader,
      this.#throttle,
      onForged,
      (facts) => {
        this.#context = undefined;
        return this.#planOf(facts).release;
      },
    );
    this.rebuilder = new SliceRebuilder(
      platform,
      bus,
      store,
      memberView,
      objectReader,
      placer,
      this.#throttle,
      (id, k) => this.releases.onFalseRecoding(id, k),
    );
    holdings.onChange((change) => this.#onHoldingsChanged(change));
  }

  /** To be called once the store is loaded. */
  start(): void {
    this.#isLoaded = true;
    this.#startedAt = this.platform.clock.now();
    for (const id of this.store.objects()) this.#returning.add(id);
    this.onView();
  }

  /**
   * Call after this tab has uploaded an object. If it has too few holders (`short`), it is repaired
   * soon.
   */
  onUploaded(id: ObjectId, short: boolean): void {
    if (!this.#isLoaded) return;
    const now = this.platform.clock.now();
    for (const [before, until] of this.#justPut) {
      if (until > now) break;
      this.#justPut.delete(before);
    }
    this.#justPut.delete(id);
    this.#justPut.set(id, now + freshMs);
    if (!short) return;
    this.#short.add(id);
    this.#checkIn(id, settleMs);
  }

  status(): RepairStatus {
    return {
      waiting: this.#queuedAt.size,
      running: this.#work === undefined ? 0 : 1,
      doneBytes: this.#doneBytes,
      bytesPerSecond: this.#throttle.rate(),
    };
  }

  /** Whether this tab is repairing the object, or has queued it. */
  repairing(id: ObjectId): boolean {
    return this.#queuedAt.has(id) || this.#work === id;
  }

  /** To be called after each membership view, once the holdings have seen it. */
  onView(): void {
    if (!this.#isLoaded) return;
    const { clock } = this.platform;
    const members = this.#members();
    const donors = new Set(members.filter(storesForOthers).map(({ identity }) => identity));
    this.#recodes.update(donors.size, clock.now());
    let back = false;
    for (const { peer, status } of members) {
      if (status === 'alive') back = this.#suspects.delete(peer) || back;
      else if (!this.#suspects.has(peer)) {
        this.#suspects.add(peer);
        // An endangered object is repaired without waiting for the suspicion to be confirmed.
        for (const id of this.holdings.objectsOf(peer))
          if (this.#holds(id)) this.#checkIn(id, settleMs);
      }
    }
    for (const peer of this.#suspects)
      if (!members.some((member) => member.peer === peer)) this.#suspects.delete(peer);
    if (back) {
      for (const id of this.#checkedDuringSuspicion) this.#checkIn(id, settleMs);
      this.#checkedDuringSuspicion.clear();
    }
    const current = members
      .filter(hasStore)
      .map(
        (member) => `${member.store}${storesForOthers(member) ? `+${fillLevelOf(member)}` : '-'}`,
      )
      .toSorted()
      .join(' ');
    if (current !== this.#storesSignature) {
      this.#storesSignature = current;
      this.#scanTimer.startWithin(settleMs);
      for (const [id, until] of this.#justPut)
        if (until > clock.now() && this.#holds(id)) this.#checkIn(id, newMemberDelayMs);
    }
    this.#scheduleTimedScan();
  }

  /** Schedules a full scan for when the passage of time alone changes the plan. */
  #scheduleTimedScan(): void {
    const now = this.platform.clock.now();
    const calmAt = this.#recodes.settledAt();
    const at = Math.min(calmAt > now ? calmAt : Infinity, this.#recodes.changesAt(now));
    if (at < Infinity) this.#scanTimer.startWithin(at - now + 1);
  }

  #members() {
    const own = this.memberView.own();
    return own === undefined ? [...this.memberView.members()] : [own, ...this.memberView.members()];
  }

  #onHoldingsChanged({ gained, lost }: HoldingsChange): void {
    if (!this.#isLoaded) return;
    for (const id of lost) {
      this.#returning.delete(id);
      if (this.#holds(id)) this.#checkIn(id, settleMs);
      else this.#untrack(id);
    }
    const freshUntil = this.platform.clock.now() + freshMs;
    for (const id of gained) {
      if (!this.#holds(id)) continue;
      if (!this.#fresh.has(id)) this.#fresh.set(id, freshUntil);
      this.#checkIn(id, freshMs);
    }
  }

  /** Whether this tab holds part of the object, and so shares responsibility for its repair. */
  #holds(id: ObjectId): boolean {
    if (isLocalState(this.store.facts(id)) || this.store.isReleased(id)) return false;
    return (
      this.holdings.ownSlots(id).length > 0 ||
      (this.store.hasAllSegments(id) && !this.isForeign(id))
    );
  }

  #checkIn(id: ObjectId, ms: number): void {
    const at = this.platform.clock.now() + ms;
    if ((this.#due.get(id) ?? Infinity) <= at) return;
    this.#due.set(id, at);
    this.#checkTimer.startWithin(ms);
  }

  #scan(): void {
    this.#scheduleTimedScan();
    for (const id of this.store.objects()) if (this.#holds(id)) this.#checkIn(id, 0);
  }

  /** Checks all due objects, yielding every few hundred. */
  async #checkDue(): Promise<void> {
    if (this.#checking) return;
    this.#checking = true;
    this.#context = undefined;
    let checked = 0;
    for (const [id, at] of this.#due) {
      if (at > this.platform.clock.now()) continue;
      this.#due.delete(id);
      this.#consider(id);
      if (++checked % objectsPerBatch > 0) continue;
      if (!(await this.bus.scope.sleep(0))) return;
      this.#context = undefined;
    }
    this.#checking = false;
    let next = Infinity;
    for (const at of this.#due.values()) next = Math.min(next, at);
    this.#checkTimer.startWithin(next - this.platform.clock.now());
    void this.#drainQueues();
    this.changed();
  }

  #currentContext(): PassContext {
    const now = this.platform.clock.now();
    for (const [peer, until] of this.#refusing) if (until <= now) this.#refusing.delete(peer);
    const victims = new Map<number, ReadonlySet<string>>();
    return {
      members: this.#members(),
      ownStore: this.ownStore(),
      upK: this.#recodes.upK(now),
      mayLowerK: now >= this.#recodes.settledAt(),
      refusing: new Set(this.#refusing.keys()),
      onlineMs: (peer) => this.memberView.onlineMs(peer),
      overFairShare: (allowedMiB) => {
        if (!victims.has(allowedMiB))
          victims.set(allowedMiB, this.store.overFairShare(allowedMiB * 2 ** 20));
        return victims.get(allowedMiB)!;
      },
    };
  }

  #planOf(facts: RepairSubject): RepairPlan {
    this.#context ??= this.#currentContext();
    const { id } = facts;
    // The input of a transient job never becomes more urgent than it was at first.
    const urgency =
      this.#short.has(id) || facts.urgency === 'transient' ? facts.urgency : undefined;
    const job = this.store.isEvictable(id) ? this.store.facts(id)?.job : undefined;
    const { overFairShare } = this.#context;
    const isWithinShare =
      this.#retentionElsewhere(id).reason === 'overdue'
        ? () => false
        : job && ((allowedMiB: number) => !overFairShare(allowedMiB).has(jobKey(job)));
    return planRepair({ ...facts, urgency, isWithinShare }, this.holdings.of(id), this.#context);
  }

  #consider(id: ObjectId): void {
    const now = this.platform.clock.now();
    const facts = this.#factsOf(id);
    if (facts === undefined || !this.#holds(id)) return this.#untrack(id);
    if (this.seeder().get(id) !== undefined) return this.#checkIn(id, freshMs);
    const freshUntil = this.#fresh.get(id) ?? 0;
    if (freshUntil > now && !this.#short.has(id) && (this.#justPut.get(id) ?? 0) <= now)
      return this.#checkIn(id, freshUntil - now);
    this.#fresh.delete(id);
    if (this.#awaitsOthers(facts, now)) return;
    if (this.#suspects.size > 0) this.#checkedDuringSuspicion.add(id);
    const plan = this.#planOf(facts);
    const recheckMs = this.releases.consider(facts, plan.release);
    if (recheckMs !== undefined) this.#checkIn(id, recheckMs);
    if (plan.job === undefined || !this.#readable(id)) {
      this.#dequeue(id);
      this.#lacking.delete(id);
      this.#short.delete(id);
      if (plan.lacking > 0 && this.#refusing.size > 0) this.#checkIn(id, retryEveryMs);
      return;
    }
    const at = this.#mayActAt(facts, plan, now);
    if (at > now) {
      this.#dequeue(id);
      this.#checkIn(id, at - now);
    } else this.#enqueue(id, plan.spare);
  }

  /** After a restart the entire group may be returning, so missing holders may only be late. */
  #awaitsOthers({ id, holders }: TrackedObject, now: number): boolean {
    if (!this.#returning.has(id)) return false;
    const until = Math.min(this.#recodes.settledAt(), this.#startedAt + growthSettleMsMax);
    const here = new Set(this.#members().map(({ store }) => store));
    // A staged object's manifest names no holders.
    if (now < until && (holders.length === 0 || holders.some((store) => !here.has(store)))) {
      this.#checkIn(id, until - now);
      return true;
    }
    this.#returning.delete(id);
    return false;
  }

  /**
   * When this tab may act. Each steward waits one delay longer than the previous one, and acts only
   * if there was no progress.
   */
  #mayActAt(
    { id, size }: TrackedObject,
    { rank, held, lacking, job }: RepairPlan,
    now: number,
  ): number {
    let waiting = this.#lacking.get(id);
    if (waiting === undefined || held > waiting.held || lacking < waiting.lacking)
      this.#lacking.set(id, (waiting = { since: now, held, lacking }));
    if (rank === 0 || this.#short.has(id)) return now;
    // A slot is announced only once it is complete, so a large one shows no progress for a while.
    const bytes = job === undefined ? 0 : (size / job.k) * job.placements.length;
    return waiting.since + rank * (stewardDelayMs + ((2 * bytes) / repairBytesPerSecond) * 1_000);
  }

  #readable(id: ObjectId): boolean {
    return isRestorable(this.holdings.of(id)) || this.store.hasAllSegments(id);
  }

  #enqueue(id: ObjectId, spare: number): void {
    if (this.#queuedAt.get(id) === spare) return;
    this.#dequeue(id);
    this.#queuedAt.set(id, spare);
    const queue = this.#queues.get(spare);
    if (queue === undefined) this.#queues.set(spare, new Set([id]));
    else queue.add(id);
  }

  #dequeue(id: ObjectId): void {
    const spare = this.#queuedAt.get(id);
    if (spare === undefined) return;
    this.#queuedAt.delete(id);
    const queue = this.#queues.get(spare);
    queue?.delete(id);
    if (queue?.size === 0) this.#queues.delete(spare);
  }

  #untrack(id: ObjectId): void {
    this.#dequeue(id);
    this.#lacking.delete(id);
    this.releases.untrack(id);
    this.#returning.delete(id);
    this.#short.delete(id);
    this.#justPut.delete(id);
    this.#fresh.delete(id);
    this.#checkedDuringSuspicion.delete(id);
    this.#facts.delete(id);
  }

  async #drainQueues(): Promise<void> {
    if (this.#working) return;
    this.#working = true;
    while (!this.bus.scope.isClosed && this.#queues.size > 0) {
      const queue = this.#queues.get(Math.min(...this.#queues.keys()))!;
      const [first] = queue;
      const batch = this.#isSmall(first!)
        ? [...queue].slice(0, smallPerBatch).filter((id) => this.#isSmall(id))
        : [first!];
      for (const id of batch) this.#dequeue(id);
      this.#context = undefined;
      if (this.#isSmall(first!)) await this.#repairSmall(batch);
      else await this.#repairOne(first!);
      this.changed();
    }
    this.#working = false;
  }

  #isSmall(id: ObjectId): boolean {
    return this.#factsOf(id)?.small === true && (this.#factsOf(id)?.size ?? 0) > 0;
  }

  /** Plans again when the object is dequeued, because another steward may have acted meanwhile. */
  #stillLacks(id: ObjectId): { job: RepairTask; urgency: Urgency } | undefined {
    const facts = this.#factsOf(id);
    if (facts === undefined) return undefined;
    const plan = this.#planOf(facts);
    const now = this.platform.clock.now();
    if (plan.job !== undefined && this.#mayActAt(facts, plan, now) <= now)
      return { job: plan.job, urgency: plan.urgency };
    this.#consider(id);
    return undefined;
  }

  async #repairOne(id: ObjectId): Promise<void> {
    // Resumes an upload that a reload has interrupted, or that had found no holders.
    await this.seeder().seed(id);
    this.#context = undefined;
    const found = this.#stillLacks(id);
    if (found === undefined) return;
    const { job, urgency } = found;
    this.#work = id;
    const onSent = (bytes: number) => {
      this.#doneBytes += bytes;
      this.changed();
    };
    try {
      const rebuilt = await this.rebuilder.rebuild(
        id,
        job,
        () => !this.bus.scope.isClosed,
        onSent,
        urgency,
      );
      if (this.bus.scope.isClosed) return;
      if (rebuilt.madeRecoding) this.releases.markVerified(id, job.k);
      this.#onRepaired(id, job.k, rebuilt);
    } catch (error) {
      this.platform.report('info', 'An object could not be repaired now', String(error));
      this.#checkIn(id, retryEveryMs);
    } finally {
      this.#work = undefined;
    }
  }

  async #repairSmall(ids: readonly ObjectId[]): Promise<void> {
    const jobs = ids.flatMap((id) => {
      const found = this.#stillLacks(id);
      return found === undefined
        ? []
        : [{ id, placements: found.job.placements, urgency: found.urgency }];
    });
    const onSent = (bytes: number) => void (this.#doneBytes += bytes);
    const rebuilt = await this.rebuilder.replicateSmall(
      jobs,
      () => !this.bus.scope.isClosed,
      onSent,
    );
    if (this.bus.scope.isClosed) return;
    for (const { id } of jobs) {
      const result = rebuilt.get(id);
      if (result === undefined) this.#checkIn(id, retryEveryMs);
      else this.#onRepaired(id, 1, result);
    }
  }

  #onRepaired(id: ObjectId, k: number, { stored, refused }: RebuildResult): void {
    for (const { to, index } of stored)
      if (to.peer !== this.bus.self.peer) this.holdings.assume(to.peer, { object: id, k, index });
    for (const { to } of refused)
      this.#refusing.set(to.peer, this.platform.clock.now() + retryEveryMs);
    this.#lacking.delete(id);
    if (refused.length === 0) this.#short.delete(id);
    // After a refusal, other members are tried immediately. Otherwise, check again once the new
    // slots have been announced.
    this.#checkIn(id, refused.length > 0 ? 0 : freshMs);
  }

  /** A store that has returned lets nothing expire for a while, but the receivers of copies do. */
  #retentionElsewhere(id: ObjectId): Retention {
    return this.store.retentionOf(id, this.bus.expiryClock.timeElsewhere());
  }

  #factsOf(id: ObjectId): TrackedObject | undefined {
    if (this.#retentionElsewhere(id).reason === 'expired') return undefined;
    const current = this.#facts.get(id);
    if (current !== undefined) return current;
    const manifest = this.store.manifest(id);
    if (manifest === undefined) return undefined;
    const { k, by, size, holders, type } = manifest;
    const facts: TrackedObject = {
      id,
      small: k === 1 && isSmall(manifest),
      urgency: urgencyOf(manifest),
      isLazy: type === shardBundleType || isResultType(type),
      k,
      by,
      size,
      holders,
    };
    if (this.#facts.size >= factsMax) this.#facts.clear();
    this.#facts.set(id, facts);
    return facts;
  }
}

/** Whether the holdings include k distinct slices of one coding. */
function isRestorable(holdings: readonly Holding[]): boolean {
  const indexes = new Map<number, Set<number>>();
  for (const { k, index } of holdings) indexes.set(k, (indexes.get(k) ?? new Set()).add(index));
  return [...indexes].some(([k, { size }]) => size >= k);
}
