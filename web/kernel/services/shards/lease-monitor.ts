// The coordinator's soft state: which groups are alive, and each lease's progress. After a
// failover, heartbeats rebuild the progress, and the root ledger's history each group's record.
import { backoffMs } from '../../../lib/async/backoff.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { EventId, GroupId } from '../../../lib/ids.ts';
import { countItems, intersect, union } from '../../../lib/collections/range-list.ts';
import { groupPeersMax, heartbeatTimeoutMs, itemAttemptsMax } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { LeaseChange, RootStatus } from '../../../protocol/contracts/ledger-shards.ts';
import type { ShardReport } from '../../../protocol/contracts/shards.ts';
import { quorumOf, sharedFilesOf, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { shardFragmentsMax, type Shard } from '../../../protocol/jobs/shard.ts';
import { noTail, type Tail } from '../../../protocol/jobs/stragglers.ts';
import { shardMsMax, type GroupLeases, type LeaseLoad } from './planner.ts';

type Lease = RootStatus['leases'][number];
type Delivered = Extract<LeaseChange, { kind: 'delivered' }>;

const groupsMax = 4_096;
/** How long items that failed in a group are reserved for another group to confirm. */
const confirmElsewhereMs = 15_000;
/** The same for a group in which nothing has succeeded, while one with results is away. */
const provenGroupAwayMs = 300_000;
const slowestBytesPerMs = 100;
/** How much slower than the job's average a group may be. */
const slownessMax = 8;

interface LeaseState {
  readonly seenAt: number;
  heardAt: number;
  movedAt: number;
  deliveredAt: number;
  workers: number;
  report: ShardReport | undefined;
  /** Whether it was granted for a run that had already started. */
  isAdopted?: true;
}

export interface GroupState {
  requestedAt: number;
  leasedItems: number;
  leasedAt: number;
  deliveredItems: number;
  /** Per item of its latest results; Infinity before the first. */
  itemMs: number;
  donors: number;
  workers: number;
  /** Leases in a row that ran out without a delivery. */
  timeouts: number;
  barredUntil: number;
  deliveredAt: number;
  tail: Tail;
  /** Whether another group has copies of its items, or it of another's. */
  isRacing: boolean;
  readonly failed: Map<number, readonly Range[]>;
}

export class LeaseMonitor {
  readonly #leases = new Map<EventId, LeaseState>();
  readonly #groups = new Map<GroupId, GroupState>();
  #deliveredAt: number;

  constructor(
    private readonly clock: Clock,
    private readonly manifest: JobManifest,
  ) {
    this.#deliveredAt = clock.now();
  }

  get stalledMs(): number {
    return this.clock.now() - this.#deliveredAt;
  }

  onHeartbeat(shard: Shard, workers: number, report: ShardReport | undefined): void {
    const state = this.#lease(shard);
    state.heardAt = this.clock.now();
    state.workers = workers;
    if (report === undefined) return;
    // Items that were taken away are no progress.
    if (
      countItems(report.pending) <
      countItems(intersect(state.report?.pending ?? shard.ranges, report.open))
    )
      state.movedAt = state.heardAt;
    state.report = report;
  }

  onCapacity(id: GroupId, { workers, identities }: { workers: number; identities: number }): void {
    const donors = Math.max(1, Math.min(identities, groupPeersMax));
    Object.assign(this.group(id), { workers, donors });
  }

  onRequest(id: GroupId): void {
    this.group(id).requestedAt = this.clock.now();
  }

  /** The groups that want work. Their heartbeats are never further apart than this. */
  requesters(): Map<GroupId, GroupState> {
    const since = this.clock.now() - heartbeatTimeoutMs / 3;
    return new Map([...this.#groups].filter(([, { requestedAt }]) => requestedAt >= since));
  }

  /** The groups that have delivered within the duration of a shard. */
  recentGroups(): GroupId[] {
    const since = this.clock.now() - shardMsMax;
    return [...this.#groups].flatMap(([id, { deliveredAt }]) => (deliveredAt > since ? [id] : []));
  }

  /** A change counts as made now, because its author's clock may be wrong. */
  onChange(change: LeaseChange): void {
    if (change.kind === 'delivered') this.#onDelivery(change);
    if (change.kind !== 'leased') return;
    const group = this.group(change.group);
    group.leasedItems += countItems(change.ranges);
    group.leasedAt = this.clock.now();
  }

  onAdoption(shard: Shard): void {
    this.#lease(shard).isAdopted = true;
  }

  /**
   * The items that may be revoked in favour of an orphaned run. Reports lag, so those include
   * started ones. If they do run, they are adopted in turn, and then stay.
   */
  revocable(shard: Shard): readonly Range[] {
    const { isAdopted, report } = this.#lease(shard);
    return isAdopted ? intersect(shard.open, report?.unstarted ?? []) : shard.open;
  }

  #onDelivery({ lease, group: id, ranges, round, failed, tookMs }: Delivered): void {
    const now = this.clock.now();
    const state = this.#leases.get(lease);
    if (state !== undefined) state.deliveredAt = state.movedAt = now;
    const group = this.group(id);
    group.deliveredItems += countItems(ranges) - countItems(failed);
    if (countItems(failed) < countItems(ranges)) group.itemMs = tookMs / countItems(ranges);
    group.timeouts = 0;
    this.#deliveredAt = group.deliveredAt = now;
    if (failed.length > 0)
      group.failed.set(
        round,
        union([...(group.failed.get(round) ?? []), ...failed]).slice(-shardFragmentsMax),
      );
  }

  /**
   * Items, by round, whose failure this group must leave to another to confirm. A group that works
   * alone confirms its own.
   */
  failedIn(id: GroupId, othersHaveLeases: boolean): ReadonlyMap<number, readonly Range[]> {
    const now = this.clock.now();
    const own = this.group(id);
    const mayConfirm = ({ deliveredAt, deliveredItems }: GroupState) =>
      now - deliveredAt <
      (own.deliveredItems === 0 && deliveredItems > 0 ? provenGroupAwayMs : confirmElsewhereMs);
    return othersHaveLeases || [...this.#groups.values()].some(mayConfirm) ? own.failed : new Map();
  }

  /**
   * Leases whose group is silent, or sends heartbeats but no results. The latter is barred for a
   * while.
   */
  expired({ leases, itemMs }: RootStatus): Lease[] {
    const now = this.clock.now();
    const open = new Set(leases.map(({ shard }) => shard.lease));
    for (const lease of this.#leases.keys()) if (!open.has(lease)) this.#leases.delete(lease);
    return leases.filter(({ shard }) => {
      const { heardAt, deliveredAt, report } = this.#lease(shard);
      if (now - heardAt > heartbeatTimeoutMs) return true;
      if (now - deliveredAt <= this.#deliveryTimeoutMs(shard, itemMs)) return false;
      // A shard that has only waited behind other jobs is not the group's fault.
      if (countItems(report?.unstarted ?? []) === countItems(shard.open)) return true;
      const group = this.group(shard.to);
      group.deliveredItems = 0;
      group.barredUntil = now + backoffMs(++group.timeouts, 5 * shardMsMax);
      return true;
    });
  }

  loads(leases: readonly Lease[]): Map<GroupId, GroupLeases> {
    const now = this.clock.now();
    const loads = new Map<GroupId, { workers: number; leases: LeaseLoad[]; tail: Tail }>();
    for (const { shard, needed } of leases) {
      const { workers, report, seenAt, movedAt } = this.#lease(shard);
      const load = loads.get(shard.to) ?? { workers, leases: [], tail: this.group(shard.to).tail };
      loads.set(shard.to, load);
      const { lease, batch, round } = shard;
      const pending = intersect(needed, report?.pending ?? needed);
      load.leases.push({
        lease,
        batch,
        round,
        pending,
        unstarted: intersect(pending, report?.unstarted ?? []),
        ageMs: now - seenAt,
        stalledMs: now - movedAt,
      });
    }
    return loads;
  }

  group(id: GroupId): GroupState {
    const state = this.#groups.get(id) ?? {
      requestedAt: -Infinity,
      leasedItems: 0,
      leasedAt: -Infinity,
      deliveredItems: 0,
      itemMs: Infinity,
      donors: 1,
      workers: 1,
      timeouts: 0,
      barredUntil: 0,
      deliveredAt: -Infinity,
      tail: noTail,
      isRacing: false,
      failed: new Map(),
    };
    this.#groups.set(id, state);
    evictOldest(this.#groups, groupsMax);
    return state;
  }

  /**
   * Time to fetch the shared files, to compute slowly, and for an item to reach its time limit in
   * every attempt.
   */
  #deliveryTimeoutMs({ ranges, workers }: Shard, itemMs: number | null): number {
    const { manifest } = this;
    const fetchMs =
      sharedFilesOf(manifest).reduce((sum, { bytes }) => sum + bytes, 0) / slowestBytesPerMs;
    const computeMs = Math.ceil(countItems(ranges) / workers) * (itemMs ?? manifest.itemMs);
    return (
      fetchMs +
      shardMsMax +
      slownessMax * computeMs +
      (itemAttemptsMax + quorumOf(manifest)) * manifest.itemMs
    );
  }

  #lease({ lease, workers }: Shard): LeaseState {
    const now = this.clock.now();
    const state = this.#leases.get(lease) ?? {
      seenAt: now,
      heardAt: now,
      movedAt: now,
      deliveredAt: now,
      workers,
      report: undefined,
    };
    this.#leases.set(lease, state);
    return state;
  }
}
