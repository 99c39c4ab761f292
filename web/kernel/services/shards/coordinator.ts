// The coordinator is the one member of a job's home that writes its leases, revocations and
// deliveries to the root ledger.
//
// Groups lease items, not claims: a group that claimed parts in the home's queue would send every
// renewal there, and a partition would end all its claims. Two homes may lease the same items,
// which only wastes work.
import { assert } from '../../../lib/assert.ts';
import type { EventId, GroupId, JobId } from '../../../lib/ids.ts';
import { speedLimitMsMax } from '../../../protocol/jobs/implausible-speed.ts';
import { hasEnded, takesDeliveries } from '../../../protocol/jobs/terminal-states.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import {
  countItems,
  hull,
  intersect,
  subtract,
  union,
  type RangeList,
} from '../../../lib/collections/range-list.ts';
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';
import { groupPeersMax, itemAttemptsMax } from '../../../protocol/limits.ts';
import type { RootStatus } from '../../../protocol/contracts/ledger-shards.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import {
  reportsMax,
  type Adoption,
  type Grant,
  type Heartbeat,
} from '../../../protocol/contracts/shards.ts';
import type { EventBody } from '../../../protocol/jobs/ledger-event.ts';
import {
  hasCheckpoints,
  isVoted,
  quorumOf,
  type JobManifest,
} from '../../../protocol/jobs/job-manifest.ts';
import { previousGroupsMax, shardRangesMax, type Delivery } from '../../../protocol/jobs/shard.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { takeCensus, type WorkerCensus } from './worker-census.ts';
import { isRunning, type ShardsContext } from './shards-context.ts';
import { LeaseMonitor } from './lease-monitor.ts';
import {
  adoptedItemsMax,
  firstItemsOf,
  planShards,
  smallestShard,
  type GroupLeases,
  type HomeLoad,
  type JobBacklog,
  type ShardPlan,
} from './planner.ts';
import { isComputing, itemsAllowed } from './speed-limit.ts';

/** Caps the worker count that a group may report. */
const workersMax = 64 * groupPeersMax;
const censusEveryMs = 2_000;

interface HomeCensus extends WorkerCensus {
  /** The items from here on are so new that the census may have missed their runs. */
  readonly newFrom: number;
}

export class ShardCoordinator {
  readonly #monitor: LeaseMonitor;
  readonly #startedAt: number;
  /** Changes are serialised, so that concurrent requests get different items. */
  #lock: Promise<unknown> = Promise.resolve();
  #isLocked = false;
  #census:
    | { readonly at: number; readonly items: number; readonly taking: Promise<HomeCensus> }
    | undefined;
  #activeGroups = 0;
  /** How many events of the root ledger the monitor has seen. */
  #eventsRead = 0;
  /** Whether an idle and very fast group would get a shard. */
  hasWork = true;

  constructor(
    private readonly host: ShardsContext,
    private readonly job: JobId,
    private readonly manifest: JobManifest,
  ) {
    this.#monitor = new LeaseMonitor(host.context.platform.clock, manifest);
    this.#startedAt = host.context.scope.now();
  }

  /** Revokes expired leases. @throws FaultError */
  async tick(): Promise<void> {
    const census = await this.#homeCensus();
    await this.#exclusively(async () => {
      const status = await this.#status();
      const expired = this.#monitor.expired(status);
      for (const { shard } of expired) await this.#revoke(shard.lease, shard.open);
      const loads = this.#monitor.loads(status.leases);
      this.#activeGroups = loads.size;
      this.hasWork =
        planShards(this.#loadOf(status, [...loads.values()], census), {
          workers: 1,
          leases: [],
          deliveredItems: 0,
          tail: { stragglers: [], spareMs: [1] },
        }).length > 0;
    });
  }

  /** `mayLease`: the job is worth sharding for this caller. @throws FaultError */
  async heartbeat(heartbeat: Heartbeat, mayLease: boolean): Promise<Grant> {
    const { groups, wantsMore, identities } = heartbeat;
    const workers = Math.min(heartbeat.workers, workersMax);
    this.#monitor.onCapacity(groups[0]!, { workers, identities });
    this.#monitor.group(groups[0]!).tail = heartbeat.tail;
    const isEligible = wantsMore && workers > 0 && identities >= quorumOf(this.manifest);
    if (isEligible) this.#monitor.onRequest(groups[0]!);
    const census = mayLease && isEligible ? await this.#homeCensus() : undefined;
    return this.#exclusively(async () => {
      if (!hasEnded(this.#summary)) await this.#renew(heartbeat, workers);
      if (heartbeat.unloadable !== '') await this.#reportUnloadable(heartbeat.unloadable);
      if (census !== undefined && isRunning(this.#summary))
        await this.#lease(groups, workers, census);
      const status = await this.#status(groups);
      return {
        shards: hasEnded(this.#summary)
          ? []
          : status.leases.slice(0, reportsMax).map(({ shard }) => shard),
        homes: status.homes,
        itemMs: status.itemMs,
        deliveryItemsMin: smallestShard(status),
        activeGroups: Math.max(this.#activeGroups, this.#monitor.requesters().size),
        isRacing: this.#monitor.group(groups[0]!).isRacing,
      };
    });
  }

  /** Moves the items of an orphaned run to its donor's group. @throws FaultError */
  adopt(adoption: Adoption): Promise<Pick<Grant, 'shards' | 'homes'>> {
    const { groups, range, round } = adoption;
    const granted = async () => {
      const { leases, homes } = await this.#status(groups);
      const shards = leases
        .filter(
          ({ shard, needed }) => shard.round === round && intersect(needed, [range]).length > 0,
        )
        .map(({ shard }) => shard);
      return { shards: isRunning(this.#summary) ? shards.slice(0, reportsMax) : [], homes };
    };
    return this.#exclusively(async () => {
      if (isRunning(this.#summary) && (await granted()).shards.length === 0)
        await this.#leaseOrphan(adoption);
      const grant = await granted();
      for (const shard of grant.shards) this.#monitor.onAdoption(shard);
      return grant;
    });
  }

  /**
   * Records a verified delivery. One that comes after its lease has expired still counts, unless
   * others were faster.
   * @throws FaultError
   */
  record(
    delivery: Delivery,
    failed: RangeList,
    tookMs: number,
    nondeterministic?: RangeList,
  ): Promise<void> {
    const { lease, batch, round, bundle, groups } = delivery;
    return this.#exclusively(async () => {
      if (!takesDeliveries(this.#summary)) return;
      const needed = await this.#undecided(hull(delivery.ranges), round);
      // A failure counts only under an open lease, or a repeated delivery would confirm itself.
      const open =
        failed.length === 0
          ? []
          : ((await this.#status()).leases.find(({ shard }) => shard.lease === lease)?.shard.open ??
            []);
      const ranges = subtract(intersect(delivery.ranges, needed), subtract(failed, open)).slice(
        0,
        shardRangesMax,
      );
      if (ranges.length === 0) return;
      const range = hull(ranges);
      await this.#write({
        kind: 'computed',
        ...(batch && { batch }),
        range,
        failed: intersect(failed, [range]),
        round,
        record: null,
        result: bundle,
        resultHash: bundle,
        tookMs: (tookMs * countItems(ranges)) / countItems(delivery.ranges),
        shard: {
          lease,
          gaps: subtract([range], ranges),
          groups,
          ...(nondeterministic && { unsteady: intersect(nondeterministic, [range]) }),
        },
      });
    });
  }

  get #summary(): JobSummary {
    const summary = this.host.jobs.get(this.job);
    if (summary === undefined) throw new FaultError('not-found', 'The job has expired.');
    return summary;
  }

  /**
   * Revokes the items that the group has given up, and those that others have decided meanwhile.
   */
  async #renew({ groups, shards }: Heartbeat, workers: number): Promise<void> {
    for (const { shard, needed } of (await this.#status(groups)).leases) {
      const report = shards.find(({ lease }) => lease === shard.lease);
      this.#monitor.onHeartbeat(shard, workers, report);
      await this.#revoke(
        shard.lease,
        subtract(shard.open, intersect(needed, report?.open ?? needed)),
      );
    }
  }

  async #lease(groups: readonly GroupId[], workers: number, census: HomeCensus): Promise<void> {
    const to = groups[0]!;
    const { deliveredItems, barredUntil, tail } = this.#monitor.group(to);
    if (this.host.context.platform.clock.now() < barredUntil) return;
    const status = await this.#status();
    const isHome = this.#isHome(to);
    if (isHome && status.queuesDirectly) return;
    const loads = [...this.#monitor.loads(status.leases)];
    const leases = loads.flatMap(([group, load]) => (groups.includes(group) ? load.leases : []));
    const others = new Map(loads.filter(([group]) => !groups.includes(group)));
    const load = {
      ...this.#loadOf(status, [...others.values()], census),
      ...(!isHome && { home: this.#homeLoad(status, others, census) }),
      ...(this.#summary.open && { rivalWorkers: this.#rivalWorkers(groups, others, census) }),
    };
    const requester = {
      workers,
      leases,
      deliveredItems,
      tail,
      failed: this.#monitor.failedIn(to, others.size > 0),
    };
    const wanted = planShards(load, requester);
    if (wanted.length === 0) return;
    const plans = firstItemsOf(wanted, this.#itemsAllowed(to, others, census));
    const [plan] = plans;
    if (plan === undefined) return;
    const { ranges } = plan;
    assert(
      leases.every(({ lease }) => lease !== plan.stolenFrom),
      'no group steals from itself',
    );
    await this.#grant(plans, to, workers, status);
    if (plan.stolenFrom !== undefined) await this.#revoke(plan.stolenFrom, ranges);
    const isCopy = plan.reason === 'stalled' || plan.reason === 'outpaced';
    this.#monitor.group(to).isRacing = isCopy;
    for (const [group, { leases: theirs }] of isCopy ? others : [])
      if (theirs.some(({ pending }) => intersect(pending, ranges).length > 0))
        this.#monitor.group(group).isRacing = true;
    if (plan.reason === undefined) return;
    const decision = { reason: plan.reason, range: hull(ranges) };
    void this.host.context.ask(schedulerContract.logDecision, { job: this.job, decision });
  }

  /** The lease covers the whole run, decided items too, because its results are announced together. */
  async #leaseOrphan({ job, groups, range, round }: Adoption): Promise<void> {
    const { context } = this.host;
    const to = groups[0]!;
    const [from, end] = range;
    const status = await this.#status();
    const others = status.leases.filter(({ shard }) => !groups.includes(shard.to));
    if (
      context.scope.now() < this.#monitor.group(to).barredUntil ||
      status.leases.length - others.length >= reportsMax ||
      end > Math.min(this.#summary.items, from + adoptedItemsMax(status.itemMs)) ||
      (await this.#undecided(range, round)).length === 0
    )
      return;
    const { batches } = unwrap(
      await context.ask(ledgerContract.listBatches, { job, from, end }),
    ).body;
    if (batches.length !== 1) return;
    await this.#grant(
      [{ batch: batches[0]!.batch ?? undefined, round, ranges: [range] }],
      to,
      1,
      status,
    );
    for (const { shard } of others)
      await this.#revoke(shard.lease, intersect(this.#monitor.revocable(shard), [range]));
  }

  async #grant(
    plans: readonly ShardPlan[],
    to: GroupId,
    workers: number,
    status: RootStatus,
  ): Promise<void> {
    for (const plan of plans) await this.#writeLease(plan, to, workers);
    if (!status.isMarkedSharded) await this.#write({ kind: 'sharded' });
  }

  async #writeLease({ batch, round, ranges }: ShardPlan, to: GroupId, workers: number) {
    assert(
      ranges.length > 0 && ranges.length <= shardRangesMax,
      'a shard has items, and fits in one event',
    );
    const previous = (await this.#checkpointHolders(ranges))
      .filter((group) => group !== to)
      .slice(0, previousGroupsMax);
    await this.#write({
      kind: 'leased',
      ...(batch && { batch }),
      round,
      ranges,
      to,
      workers,
      previous,
    });
  }

  async #undecided([from, end]: Range, round: number): Promise<Range[]> {
    const lookup = { job: this.job, from, end, max: 10_000, scope: 'root' as const };
    const { undecided } = unwrap(
      await this.host.context.ask(ledgerContract.listUndecided, lookup),
    ).body;
    return undecided.filter((span) => span.round === round).map(({ range }) => range);
  }

  #itemsAllowed(
    to: GroupId,
    others: ReadonlyMap<GroupId, GroupLeases>,
    home: WorkerCensus,
  ): number {
    if (isVoted(this.manifest)) return Infinity;
    const { self, scope } = this.host.context;
    const active = new Set(this.#monitor.recentGroups());
    for (const [group, load] of others)
      if (isComputing(load, this.#summary.open)) active.add(group);
    // The home's first parts run without a lease.
    if (to !== self.group() && home.claims > 0 && scope.now() - this.#startedAt < speedLimitMsMax) {
      this.#monitor.onCapacity(self.group(), home);
      active.add(self.group());
    }
    active.delete(to);
    return itemsAllowed(
      this.#monitor.group(to),
      [...active].map((group) => this.#monitor.group(group)),
      { items: this.#summary.items, itemMsMax: this.manifest.itemMs },
      scope.now(),
    );
  }

  #isHome(group: GroupId): boolean {
    return this.host.view.answersFor.includes(group);
  }

  #homeLoad(
    { free }: RootStatus,
    loads: ReadonlyMap<GroupId, GroupLeases>,
    { workers, started, newFrom }: HomeCensus,
  ): HomeLoad {
    const leased = [...loads].flatMap(([group, { leases }]) =>
      this.#isHome(group) ? leases.flatMap(({ pending }) => pending) : [],
    );
    const direct = intersect(union(free.map(({ range }) => range)), started);
    return { workers, heldItems: countItems([...leased, ...direct]), newFrom };
  }

  #rivalWorkers(
    requester: readonly GroupId[],
    loads: ReadonlyMap<GroupId, GroupLeases>,
    home: WorkerCensus,
  ): number {
    const rivals = new Map<GroupId, { readonly workers: number }>([
      ...loads,
      ...this.#monitor.requesters(),
      [this.host.context.self.group(), home],
    ]);
    for (const group of requester) rivals.delete(group);
    return [...rivals.values()].reduce((sum, { workers }) => sum + workers, 0);
  }

  #loadOf(status: RootStatus, others: readonly GroupLeases[], home: WorkerCensus): JobBacklog {
    const { undecidedItems, leasedItems, itemMs, spentMs, eventsLeft } = status;
    const { totalMs = Infinity } = this.manifest;
    const unleased = uncovered(status.free, home.started);
    // Parts that began before the first lease finish here, unless no donor is left to cast their
    // remaining votes.
    const isVoting =
      countItems(unleased.map(({ range }) => range)) <
      countItems(status.free.map(({ range }) => range));
    const awaitsBusyDonor = (voters: number) => home.claims > 0 && home.identities > voters;
    return {
      free: unleased.filter(
        ({ voted, voters }) => !(voted && (isVoting || awaitsBusyDonor(voters))),
      ),
      freeItems: Math.max(1, undecidedItems - leasedItems),
      undecidedItems,
      itemMs,
      stalledMs: this.#monitor.stalledMs,
      eventsLeft,
      affordableItems:
        itemMs === null || itemMs === 0
          ? Infinity
          : Math.ceil((totalMs - spentMs) / itemMs) - leasedItems,
      maySpeculate: !hasCheckpoints(this.manifest),
      others,
    };
  }

  async #checkpointHolders(ranges: RangeList): Promise<GroupId[]> {
    if (!hasCheckpoints(this.manifest)) return [];
    const { job, host } = this;
    const { groups } = unwrap(
      await host.context.ask(ledgerContract.listPreviousGroups, { job, ranges }),
    ).body;
    const { checkpoints } = unwrap(
      await host.context.ask(queueContract.listCheckpoints, { job, range: hull(ranges) }),
    ).body;
    return [
      ...new Set([...(checkpoints.length > 0 ? [host.context.self.group()] : []), ...groups]),
    ];
  }

  /**
   * Passes a group's report on, unless the code evidently runs elsewhere. The submitter then
   * confirms it as usual.
   */
  async #reportUnloadable(message: string): Promise<void> {
    const leases = [...this.#monitor.loads((await this.#status()).leases).values()].flatMap(
      (load) => load.leases,
    );
    const runsElsewhere = leases.some(
      ({ pending, unstarted }) => countItems(unstarted) < countItems(pending),
    );
    if (this.#summary.state !== 'queued' || runsElsewhere || (await this.#homeCensus()).claims > 0)
      return;
    const { unloadable } = unwrap(
      await this.host.context.ask(ledgerContract.getFold, { job: this.job }),
    ).body;
    for (let reports = unloadable; reports < itemAttemptsMax; reports++)
      await this.#write({ kind: 'unloadable', message });
  }

  #homeCensus(): Promise<HomeCensus> {
    const { context, members } = this.host;
    const now = context.platform.clock.now();
    if (this.#census === undefined || now - this.#census.at >= censusEveryMs) {
      const { items } = this.#summary;
      const newFrom = this.#census?.items ?? items;
      const taking = takeCensus(context, this.job, members).then((one) => ({ ...one, newFrom }));
      this.#census = { at: now, items, taking };
    }
    return this.#census.taking;
  }

  async #status(groups?: GroupId[]): Promise<RootStatus> {
    return unwrap(await this.host.context.ask(ledgerContract.listLeases, { job: this.job, groups }))
      .body;
  }

  async #revoke(lease: EventId, ranges: RangeList): Promise<void> {
    for (let at = 0; at < ranges.length; at += shardRangesMax)
      await this.#write({ kind: 'revoked', lease, ranges: ranges.slice(at, at + shardRangesMax) });
  }

  /** Does not wait for other members: an event that is lost with this tab only costs work. */
  async #write(body: EventBody): Promise<void> {
    assert(this.#isLocked, 'the coordinator writes only under its lock');
    unwrap(
      await this.host.context.ask(ledgerContract.createEvent, {
        job: this.job,
        body,
        acknowledged: false,
      }),
    );
  }

  /**
   * The monitor learns of leases and deliveries only from the ledger, so it also knows those of
   * earlier coordinators.
   */
  async #readHistory(): Promise<void> {
    for (;;) {
      const page = { job: this.job, from: this.#eventsRead };
      const { changes, next } = unwrap(
        await this.host.context.ask(ledgerContract.listLeaseChanges, page),
      ).body;
      if (next === page.from) return;
      this.#eventsRead = next;
      for (const change of changes) this.#monitor.onChange(change);
    }
  }

  #exclusively<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#lock.then(() => {
      this.#isLocked = true;
      return this.#readHistory()
        .then(work)
        .finally(() => (this.#isLocked = false));
    });
    this.#lock = result.catch(() => undefined);
    return result;
  }
}
