// Chooses the next shards for a group. Pure.
//
// Sizes follow factoring (Hummel, Schonberg and Flynn 1992): a group's share of half the remaining
// work. When nothing is left, an idle group steals unstarted items, and after that repeats
// those of a stalled group, or of donors that are slower than its idle workers.
//
// An open job may be a series of short rounds, each of which is over before stealing could even it
// out. So there a group never gets more than its share of the undecided items.
import type { EventId } from '../../../lib/ids.ts';
import { groupBy } from '../../../lib/collections/group-by.ts';
import {
  countItems,
  intersect,
  overlap,
  subtract,
  takeFirst,
  takeLast,
  union,
  type RangeList,
} from '../../../lib/collections/range-list.ts';
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';
import { recordItemsMax } from '../../../protocol/limits.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { shardRangesMax, shardsPerGroupMax } from '../../../protocol/jobs/shard.ts';
import {
  isWorthCopying,
  noTail,
  tailEntriesMax,
  type Tail,
} from '../../../protocol/jobs/stragglers.ts';

/** What a shard adds to the time of its items: a lease, claims, a bundle and its delivery. */
export const shardLatencyMs = 1_000;
const shardMsMin = 10_000;
export const shardMsMax = 60_000;
/** A group asks for its next shard while it still has this much work, so that it never runs dry. */
const prefetchMs = 15_000;
/**
 * A shard takes about four events. Reserving more makes the root's budget shrink more slowly than
 * the remaining work.
 */
const reservedEventsPerShard = 16;
/** What an item costs besides its own time. */
const itemOverheadMs = 0.02;
/** A shorter backlog is done before another group could deliver it. */
const stealAboveMs = 6_000;
const stragglerAfterMs = 20_000;
const stragglerAfterItems = 3;
/** A group that pretends to be slow can have an item run in this many. */
const groupsPerItemMax = 3;

interface Scope {
  readonly batch?: EventId | undefined;
  readonly round: number;
}

export interface LeaseLoad extends Scope {
  readonly lease: EventId;
  readonly pending: readonly Range[];
  readonly unstarted: readonly Range[];
  readonly ageMs: number;
  /** Time since one of its items was last decided. */
  readonly stalledMs: number;
}

export interface GroupLeases {
  readonly workers: number;
  readonly leases: readonly LeaseLoad[];
  readonly tail?: Tail;
}

export interface JobBacklog {
  /** The lowest unleased items, in ascending order, and their total number. */
  readonly free: readonly (Scope & { readonly range: Range })[];
  readonly freeItems: number;
  readonly undecidedItems: number;
  /** Null until an item has been measured. */
  readonly itemMs: number | null;
  /** Time since any group last delivered. */
  readonly stalledMs: number;
  readonly eventsLeft: number;
  /** How many more items fit in the job's total time. */
  readonly affordableItems: number;
  /** False for items with checkpoints, which move instead of starting over. */
  readonly maySpeculate: boolean;
  readonly others: readonly GroupLeases[];
  /** Only for an open job: the workers of all other groups that want its items. */
  readonly rivalWorkers?: number;
  /** Absent if the home itself asks. */
  readonly home?: HomeLoad;
}

export interface HomeLoad {
  readonly workers: number;
  /** The items that it runs or has leased. */
  readonly heldItems: number;
  /** The items from here on are so new that it may run them unnoticed. */
  readonly newFrom: number;
}

export interface Requester extends GroupLeases {
  readonly deliveredItems: number;
  /** Items, by round, that have failed in this group and need another's confirmation. */
  readonly failed?: ReadonlyMap<number, readonly Range[]>;
}

export interface ShardPlan extends Scope {
  readonly ranges: RangeList;
  /** Why it gets items that another group has; undefined for free ones. */
  readonly reason?: 'stolen' | 'stalled' | 'outpaced';
  /** The lease from which the items must be revoked. */
  readonly stolenFrom?: EventId;
}

const pendingItems = ({ leases }: GroupLeases): number =>
  leases.reduce((sum, { pending }) => sum + countItems(pending), 0);

/** How many items `workers` compute in `ms`; at least one each. */
const itemsIn = (ms: number, workers: number, itemMs: number | null): number =>
  Math.max(workers, itemMs === null ? 0 : Math.floor((workers * ms) / (itemMs + itemOverheadMs)));

export const needsShard = (pending: number, workers: number, itemMs: number | null): boolean =>
  pending < workers + itemsIn(prefetchMs, workers, itemMs);

/** How many items `workers` finish before a further group could deliver one. */
export const capacityOf = (workers: number, itemMs: number | null): number =>
  workers * (1 + (itemMs === null ? 0 : Math.floor(shardLatencyMs / (itemMs + itemOverheadMs))));

/** No honest part is larger, so a group cannot take over a job by claiming to run it. */
export const adoptedItemsMax = (itemMs: number | null): number =>
  Math.max(64, itemsIn(shardMsMax, 1, itemMs));

/** The size below which the root ledger would fill up before the job ends. */
export const smallestShard = ({
  undecidedItems,
  eventsLeft,
}: Pick<JobBacklog, 'undecidedItems' | 'eventsLeft'>): number =>
  Math.max(
    1,
    Math.ceil(
      (undecidedItems * reservedEventsPerShard) / Math.max(reservedEventsPerShard, eventsLeft),
    ),
  );

export function planShards(job: JobBacklog, requester: Requester): ShardPlan[] {
  const pending = pendingItems(requester);
  const room = shardsPerGroupMax - requester.leases.length;
  if (room <= 0 || !needsShard(pending, requester.workers, job.itemMs)) return [];
  const free = scopesOf(uncovered(job.free, reservedForHome(job)), requester);
  if (free.length > 0) return firstItemsOf(free.slice(0, room), freshItems(job, requester));
  const idle = requester.workers - pending;
  if (idle <= 0 || job.eventsLeft < 2 * reservedEventsPerShard) return [];
  const plan =
    steal(job, requester, idle) ?? repeatStalled(job, requester, idle) ?? outpace(job, requester);
  return plan === undefined ? [] : [plan];
}

/** Cuts the plans off after `items` items. */
export function firstItemsOf(plans: readonly ShardPlan[], items: number): ShardPlan[] {
  const kept: ShardPlan[] = [];
  for (const plan of plans) {
    if (items < 1) break;
    const ranges = takeFirst(plan.ranges, items);
    kept.push({ ...plan, ranges: ranges.slice(0, shardRangesMax) });
    items -= countItems(ranges);
  }
  return kept;
}

const allowedFor = ({ failed }: Requester, round: number, ranges: readonly Range[]): RangeList =>
  subtract(ranges, failed?.get(round) ?? []);

/** The home starts new items at once, so it keeps as many as it finishes before others could. */
function reservedForHome({ home, free, itemMs }: JobBacklog): RangeList {
  if (home === undefined) return [];
  const unseen = subtract(union(free.map(({ range }) => range)), [[0, home.newFrom]]);
  return takeFirst(unseen, capacityOf(home.workers, itemMs) - home.heldItems);
}

/** The free items that this group may have, by batch and round, because a shard has one of each. */
const scopesOf = (free: JobBacklog['free'], requester: Requester): ShardPlan[] =>
  [...groupBy(free, ({ batch, round }) => `${batch} ${round}`).values()]
    .map((spans) => {
      const { batch, round } = spans[0]!;
      const ranges = allowedFor(requester, round, union(spans.map(({ range }) => range)));
      return { batch, round, ranges };
    })
    .filter(({ ranges }) => ranges.length > 0);

function freshItems(job: JobBacklog, requester: Requester): number {
  const { workers, deliveredItems } = requester;
  const allWorkers = job.others.reduce((sum, other) => sum + other.workers, workers);
  const share = Math.ceil((job.freeItems * workers) / (2 * allWorkers));
  // Slow start: a group is trusted with more only as it delivers.
  const target = Math.min(share, itemsIn(shardMsMax, workers, job.itemMs), 2 * deliveredItems);
  const items = Math.min(
    Math.max(target, itemsIn(shardMsMin, workers, job.itemMs)),
    shortOfShare(job, requester),
  );
  return items < 1
    ? 0
    : Math.min(Math.max(items, smallestShard(job)), recordItemsMax, job.affordableItems);
}

/** How many more items the group needs to finish together with the others. */
function shortOfShare({ rivalWorkers, undecidedItems }: JobBacklog, requester: Requester): number {
  if (rivalWorkers === undefined) return Infinity;
  const { workers } = requester;
  const share = Math.ceil((undecidedItems * workers) / (workers + rivalWorkers));
  const pending = pendingItems(requester);
  const items = Math.max(share, workers) - pending;
  // A group whose workers are all busy is not worth a shard for a few items.
  return pending < workers || items >= workers ? items : 0;
}

function steal(
  { others, itemMs, stalledMs }: JobBacklog,
  requester: Requester,
  idle: number,
): ShardPlan | undefined {
  const { workers } = requester;
  const victims = others.flatMap((group) => {
    const lease = group.leases.findLast(
      ({ round, unstarted }) => allowedFor(requester, round, unstarted).length > 0,
    );
    if (lease === undefined) return [];
    // Other jobs may occupy the group's workers. They may occupy the requester's too, so such moves
    // back off while the job stalls.
    const isBlocked =
      lease.stalledMs >
      Math.max(stragglerAfterMs, stragglerAfterItems * (itemMs ?? 0), stalledMs / 4);
    const surplus = Math.max(
      pendingItems(group) - group.workers,
      isBlocked ? countItems(lease.unstarted) : 0,
    );
    if (surplus <= 0) return [];
    const rounds = 1 + surplus / group.workers;
    const isLate =
      itemMs === null ||
      rounds * itemMs > stealAboveMs ||
      lease.ageMs > shardMsMax ||
      lease.stalledMs > stragglerAfterMs;
    return isLate
      ? [
          {
            lease,
            rounds,
            items: Math.min(
              surplus,
              Math.max(idle, Math.floor((surplus * workers) / (workers + group.workers))),
            ),
          },
        ]
      : [];
  });
  const [victim] = victims.toSorted((a, b) => b.rounds - a.rounds);
  if (victim === undefined) return undefined;
  const { batch, round, unstarted, lease } = victim.lease;
  return {
    batch,
    round,
    ranges: takeLast(allowedFor(requester, round, unstarted), victim.items).slice(-shardRangesMax),
    reason: 'stolen',
    stolenFrom: lease,
  };
}

function repeatStalled(
  { others, itemMs, maySpeculate, rivalWorkers }: JobBacklog,
  requester: Requester,
  idle: number,
): ShardPlan | undefined {
  if (!maySpeculate || itemMs === null) return undefined;
  const leases = others.flatMap((group) => group.leases);
  // The next round of an open job may be waiting.
  const patienceMsOf = (group: GroupLeases) =>
    rivalWorkers === undefined
      ? stragglerAfterMs
      : Math.min(
          stragglerAfterMs,
          2 * (shardLatencyMs + (pendingItems(group) * itemMs) / group.workers),
        );
  const stalled = others.flatMap((group) =>
    group.leases.filter(
      ({ stalledMs }) => stalledMs >= Math.max(patienceMsOf(group), stragglerAfterItems * itemMs),
    ),
  );
  for (const lease of stalled) {
    // An item that is slow everywhere is repeated only once.
    const repeated = [...leases, ...requester.leases].flatMap((other) =>
      other === lease ? [] : other.pending,
    );
    const ranges = takeFirst(
      allowedFor(requester, lease.round, subtract(lease.pending, repeated)),
      itemsIn(shardMsMin, idle, itemMs),
    ).slice(0, shardRangesMax);
    if (ranges.length > 0)
      return { batch: lease.batch, round: lease.round, ranges, reason: 'stalled' };
  }
  return undefined;
}

/** Gives each of the requester's idle workers a copy of a slower donor's run, slowest first. */
function outpace(
  { others, maySpeculate }: JobBacklog,
  requester: Requester,
): ShardPlan | undefined {
  const spareMs = [...(requester.tail ?? noTail).spareMs];
  if (!maySpeculate || spareMs.length === 0) return undefined;
  const slowRunsOf = ({ tail = noTail }: GroupLeases) =>
    tail.stragglers.filter((run) => isWorthCopying(run, spareMs[0] ?? Infinity, stealAboveMs));
  const runs = others.flatMap(slowRunsOf).toSorted((a, b) => b.itemMs - a.itemMs);
  const own = requester.leases.flatMap(({ pending }) => pending);
  let plan: ShardPlan | undefined;
  for (const { range } of runs.slice(0, tailEntriesMax)) {
    const overlaps = (other: Range) => overlap(other, range);
    const hasItems = ({ pending }: LeaseLoad) => pending.some(overlaps);
    const groups = others.filter(({ leases }) => leases.some(hasItems));
    // A group that reports no slow run of these items has a fast one, or is about to start one.
    const isSlow = (group: GroupLeases) => slowRunsOf(group).some((run) => overlaps(run.range));
    if (groups.length === 0 || groups.length >= groupsPerItemMax || !groups.every(isSlow)) continue;
    const { batch, round, pending } = groups[0]!.leases.find(hasItems)!;
    if (plan !== undefined && (plan.batch !== batch || plan.round !== round)) continue;
    const planned = plan?.ranges ?? [];
    const wanted = subtract(intersect(pending, [range]), [...own, ...planned]);
    const added = allowedFor(requester, round, wanted);
    if (added.length === 0) continue;
    const ranges = union([...planned, ...added]).slice(0, shardRangesMax);
    plan = { batch, round, ranges, reason: 'outpaced' };
    spareMs.shift();
  }
  return plan;
}
