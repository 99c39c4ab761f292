// The coordinator in the model of groups. It feeds the real planner with the data from heartbeats.
import { eventId, type EventId } from '../../../web/lib/ids.ts';
import {
  countItems,
  intersect,
  subtract,
  type RangeList,
} from '../../../web/lib/collections/range-list.ts';
import { eventsPerIdentityMax } from '../../../web/protocol/limits.ts';
import type { Clock } from '../../../web/platform/ports.ts';
import type { ShardReport } from '../../../web/protocol/contracts/shards.ts';
import { planShards, type LeaseLoad } from '../../../web/kernel/services/shards/planner.ts';

class Lease implements LeaseLoad {
  readonly round = 0;
  pending: RangeList;
  unstarted: RangeList = [];
  readonly #grantedAt: number;
  #movedAt: number;

  constructor(
    private readonly clock: Clock,
    readonly lease: EventId,
    public open: RangeList,
  ) {
    this.pending = open;
    this.#grantedAt = this.#movedAt = clock.now();
  }

  get ageMs(): number {
    return this.clock.now() - this.#grantedAt;
  }

  get stalledMs(): number {
    return this.clock.now() - this.#movedAt;
  }

  update(report: ShardReport): void {
    if (countItems(report.pending) < countItems(this.pending)) this.#movedAt = this.clock.now();
    this.pending = intersect(this.open, report.pending);
    this.unstarted = intersect(this.pending, report.unstarted);
  }

  close(ranges: RangeList): void {
    this.open = subtract(this.open, ranges);
    this.pending = subtract(this.pending, ranges);
    this.unstarted = subtract(this.unstarted, ranges);
  }
}

/** What the coordinator knows of one group. */
export interface GroupState {
  readonly workers: number;
  leases: Lease[];
  deliveredItems: number;
}

export class ModelCoordinator {
  undecided: RangeList;
  events = 0;
  #free: RangeList;
  #deliveredAt = 0;
  #itemMs: number | null = null;
  readonly #accounts: GroupState[] = [];

  constructor(
    private readonly clock: Clock,
    items: number,
  ) {
    this.undecided = this.#free = [[0, items]];
  }

  register(workers: number): GroupState {
    const account = { workers, leases: [], deliveredItems: 0 };
    this.#accounts.push(account);
    return account;
  }

  heartbeat(account: GroupState, reports: readonly ShardReport[], wantsMore: boolean) {
    for (const report of reports)
      account.leases.find(({ lease }) => lease === report.lease)?.update(report);
    const others = this.#accounts.filter((other) => other !== account && other.leases.length > 0);
    if (wantsMore) this.#lease(account, others);
    return {
      shards: new Map(account.leases.map(({ lease, open }) => [lease, open])),
      itemMs: this.#itemMs,
      activeGroups: others.length + 1,
    };
  }

  record(account: GroupState, ranges: RangeList, itemMs: number): void {
    this.events++;
    this.#itemMs = itemMs;
    this.#deliveredAt = this.clock.now();
    account.deliveredItems += countItems(ranges);
    this.undecided = subtract(this.undecided, ranges);
    this.#close(
      ranges,
      ({ open }) => open[0]![0] < ranges.at(-1)![1] && ranges[0]![0] < open.at(-1)![1],
    );
  }

  #lease(account: GroupState, others: readonly GroupState[]): void {
    const job = {
      free: this.#free.map((range) => ({ range, round: 0 })),
      freeItems: countItems(this.#free),
      undecidedItems: countItems(this.undecided),
      itemMs: this.#itemMs,
      stalledMs: this.clock.now() - this.#deliveredAt,
      eventsLeft: eventsPerIdentityMax - this.events,
      affordableItems: Infinity,
      maySpeculate: true,
      others,
    };
    const [plan] = planShards(job, account);
    if (plan === undefined) return;
    account.leases.push(
      new Lease(this.clock, eventId(String(this.events++).padStart(64, '0')), plan.ranges),
    );
    this.#free = subtract(this.#free, plan.ranges);
    if (plan.stolenFrom === undefined) return;
    this.events++;
    this.#close(plan.ranges, ({ lease }) => lease === plan.stolenFrom);
  }

  #close(ranges: RangeList, isAffected: (lease: Lease) => boolean): void {
    for (const account of this.#accounts)
      for (const lease of account.leases) {
        if (!isAffected(lease)) continue;
        lease.close(ranges);
        account.leases = account.leases.filter(({ open }) => open.length > 0);
      }
  }
}
