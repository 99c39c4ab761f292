// One group's work on one job: heartbeats to its home, requests for shards, and deliveries.
import { assert } from '../../../lib/assert.ts';
import { backoffMs } from '../../../lib/async/backoff.ts';
import type { EventId, GroupId, JobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { countItems, intersect, subtract, union } from '../../../lib/collections/range-list.ts';
import { heartbeatTimeoutMs } from '../../../protocol/limits.ts';
import type { ReplyOf } from '../../../protocol/contract.ts';
import type { ShardStatus } from '../../../protocol/contracts/ledger-shards.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { shardsContract, reportsMax, type Grant } from '../../../protocol/contracts/shards.ts';
import type { Shard } from '../../../protocol/jobs/shard.ts';
import { assumeWilling, takeCensus, type WorkerCensus } from './worker-census.ts';
import { ShardDeliverer, type CallHome } from './shard-delivery.ts';
import {
  isRunning,
  mayServe,
  remoteTimeoutMs,
  retryLater,
  type ShardsContext,
} from './shards-context.ts';
import { needsShard, shardLatencyMs } from './planner.ts';
import { callHome } from './call-home.ts';

export const heartbeatMsMin = 2_000;
/**
 * Heartbeats slow down with the number of groups, so that a coordinator gets about 50 a second at
 * most.
 */
export const heartbeatMsPerGroup = 20;
export const censusEveryMs = 2_000;
/** A census asks every donor, so with more jobs than this, each has one less often. */
const censusesPerPeriodMax = 8;
/** Results of an unfinished shard are delivered after this long. */
export const flushAfterMs = 45_000;
const redeliverAfterMs = 2_000;
/** A group that runs nothing of its shards for this long releases them. */
export const stallMs = 20_000;
const backoffMsMax = 600_000;
/** Undelivered results are dropped when home has been unreachable for this long. */
const abandonAfterMs = 6 * 3_600_000;

/** Unchanged shards are sent to all members again, and less often if there are many. */
const confirmEveryMs = (shards: number) => Math.min(40 * shards, heartbeatTimeoutMs / 4);

type LocalStatus = ReplyOf<typeof ledgerContract.listShards>;

const decidedOf = ({ shard, pending }: ShardStatus) => subtract(shard.open, pending);

export class ShardSession {
  /** Whether the agent wants further shards of this job. */
  isChosen = false;
  /** Items that wait or run in this group. */
  #pending = 0;
  /** Whether home had nothing for the last request, or the group cannot take more. */
  #isStarved = false;
  /** Whether all that home has granted is too little for the workers. */
  #isUnderfed = false;
  #homes: GroupId[] = [];
  #grant: Grant | undefined;
  #census: WorkerCensus | undefined;
  #held = 0;
  #unloadable = '';
  #stalls = { count: 0, until: 0, workers: 0 };
  #failures = 0;
  #activeAt: number;
  #repliedAt: number;
  #heartbeatAt = 0;
  #censusAt = 0;
  #confirmAt = 0;
  #wantedMore = false;
  readonly #deliveries = new Map<
    EventId,
    { readonly deliverer: ShardDeliverer; readonly since: number; dueAt: number; triedAt: number }
  >();

  constructor(
    private readonly host: ShardsContext,
    private readonly job: JobId,
  ) {
    this.#activeAt = this.#repliedAt = this.#now;
  }

  /**
   * How many of the group's workers the job keeps busy. Those that refuse it are left to other
   * jobs, whatever it has leased.
   */
  get demand(): number {
    const isLimited = this.#isStarved || this.#isUnderfed;
    return Math.min(this.#capacity.workers, isLimited ? this.#pending : Infinity);
  }

  /** Neither side holds a lease that it must report to the other. */
  get isIdle(): boolean {
    return (
      this.#held === 0 &&
      ((this.#grant?.shards.length ?? 0) === 0 || this.#failures > 0) &&
      this.#heartbeatAt !== Infinity
    );
  }

  /**
   * After releasing shards, the group backs off before it requests more, unless it has gained
   * workers.
   */
  get isBackingOff(): boolean {
    return (
      this.#now < this.#stalls.until &&
      assumeWilling(this.host.members).workers <= this.#stalls.workers
    );
  }

  /** `group` offers the job, so it acts as its home. */
  offeredBy(group: GroupId): void {
    if (!this.#homes.includes(group)) this.#homes = [group, ...this.#homes];
  }

  /** @throws FaultError */
  async tick(): Promise<void> {
    const status = await this.#status();
    const summary = this.host.jobs.get(this.job);
    const shards = status?.shards ?? [];
    const pending = countItems(shards.flatMap((shard) => shard.pending));
    if (this.#homes.length === 0) this.#homes = status?.homes ?? [];
    if (
      pending !== this.#pending ||
      pending === 0 ||
      (this.#census?.claims ?? 0) > 0 ||
      this.#awaitsTurn(shards)
    )
      this.#activeAt = this.#now;
    this.#pending = pending;
    this.#held = shards.length;
    if (summary !== undefined) {
      if (this.#now >= this.#censusAt) void retryLater(this.host, this.#takeCensus());
      await this.#releaseStuck(summary, shards);
      this.#deliverDue(summary, shards);
    }
    const { workers } = this.#capacity;
    // Backpressure: results that cannot be bundled or sent must not pile up.
    const isCongested = [...this.#deliveries.values()].some(
      ({ triedAt }) => this.#now - triedAt > flushAfterMs,
    );
    const mayAsk =
      this.isChosen &&
      !isCongested &&
      !this.isBackingOff &&
      (summary === undefined || isRunning(summary));
    const wantsMore = mayAsk && needsShard(pending, workers, this.#grant?.itemMs ?? null);
    if (!mayAsk || workers === 0) this.#isStarved = this.isChosen;
    const isUrgent = wantsMore && !this.#wantedMore && this.#heartbeatAt !== Infinity;
    if (isUrgent || this.#now >= this.#heartbeatAt)
      void retryLater(this.host, this.#heartbeat(wantsMore));
  }

  get #now(): number {
    return this.host.context.platform.clock.now();
  }

  get #capacity(): WorkerCensus {
    return this.#census ?? assumeWilling(this.host.members);
  }

  /**
   * Waiting behind another job's long items is no stall: a job gets its turn only if it has a shard
   * here when a worker becomes free.
   */
  #awaitsTurn(shards: readonly ShardStatus[]): boolean {
    const isRunnable = ({ pending, voted, unloadable }: ShardStatus) =>
      unloadable === '' && countItems(voted) < countItems(pending);
    return this.isChosen && this.#capacity.isOccupied && shards.some(isRunnable);
  }

  async #takeCensus(): Promise<void> {
    this.#censusAt = Infinity;
    this.#census = await takeCensus(this.host.context, this.job, this.host.members);
    const held = [...this.host.jobs.values()].filter(({ sharding }) => (sharding?.here ?? 0) > 0);
    const periods = Math.max(this.#held > 0 ? 1 : 3, held.length / censusesPerPeriodMax);
    this.#censusAt = this.#now + periods * censusEveryMs;
  }

  async #heartbeat(wantsMore: boolean): Promise<void> {
    assert(this.#heartbeatAt !== Infinity, 'a session has one heartbeat in flight at most');
    this.#heartbeatAt = Infinity;
    this.#wantedMore = wantsMore;
    this.#failures++;
    const sentAt = this.#now;
    try {
      const gotShard = await this.#exchange(wantsMore);
      this.#failures = 0;
      this.#repliedAt = this.#now;
      if (wantsMore) this.#isStarved = !gotShard;
      if (gotShard) this.#wantedMore = false;
    } finally {
      if (this.#failures > 0) this.#isStarved = true;
      const isNeeded = this.#held > 0 || wantsMore;
      const everyMs = Math.max(
        backoffMs(Math.max(1, this.#failures), heartbeatMsMin),
        (this.#grant?.activeGroups ?? 0) * heartbeatMsPerGroup,
      );
      // Home may have held the request for all of that time.
      const from = this.#failures > 0 ? this.#now : sentAt;
      this.#heartbeatAt = from + Math.min(isNeeded ? everyMs : Infinity, heartbeatTimeoutMs / 3);
    }
  }

  /** Returns whether home granted a new shard. */
  async #exchange(wantsMore: boolean): Promise<boolean> {
    const { job, host } = this;
    const { context } = host;
    const before = await this.#status();
    const tail = unwrap(await context.ask(schedulerContract.getTail, { job })).body;
    const { workers, identities, started } = this.#capacity;
    const held = (before?.shards ?? []).map(({ shard: { lease, open }, pending, voted }) => ({
      lease,
      open,
      pending,
      // Without a census anything may have started.
      unstarted: this.#census === undefined ? [] : subtract(pending, [...started, ...voted]),
    }));
    const heldLeases = new Set(held.map(({ lease }) => lease));
    const closed = (this.#grant?.shards ?? []).filter(({ lease }) => !heldLeases.has(lease));
    const shards = [
      ...held,
      ...closed.map(({ lease }) => ({ lease, open: [], pending: [], unstarted: [] })),
    ].slice(0, reportsMax);
    const heartbeat = {
      job,
      groups: host.view.answersFor,
      workers,
      identities,
      wantsMore,
      shards,
      unloadable: this.#unloadable,
      // Workers still look idle just after a shard has arrived for them.
      tail: this.#isStarved ? tail : { ...tail, spareMs: [] },
    };
    const request = { heartbeat, clock: before?.clock ?? null };
    const reply = await this.#callHome((peer) =>
      context.ask(shardsContract.sendHeartbeat, request, {
        peer,
        timeoutMs: remoteTimeoutMs,
      }),
    );
    // The agent must confirm shards even while home is silent, or all members would send it
    // reminders.
    if (!reply.ok) await this.#publish((before?.shards ?? []).map(({ shard }) => shard));
    const { grant, manifest, settings } = unwrap(reply).body;
    this.#grant = grant;
    this.#homes = grant.homes;
    this.#isUnderfed = countItems(grant.shards.flatMap(({ open }) => open)) < workers;
    if (heartbeat.unloadable !== '') this.#unloadable = '';
    if (before === undefined && grant.shards.length === 0) return false;
    if (manifest !== null) {
      this.#censusAt = this.#now + censusEveryMs / 2;
      const stored = await context.ask(ledgerContract.storeJob, manifest);
      if (!stored.ok || stored.value.body.job !== job) this.#backOff();
    }
    if (settings.length > 0)
      unwrap(await context.ask(ledgerContract.storeEvents, { job, events: settings }));
    const fresh = grant.shards.filter(
      ({ lease }) => !shards.some((report) => report.lease === lease),
    );
    const reported = ((await this.#status())?.shards ?? []).filter(({ shard }) =>
      heldLeases.has(shard.lease),
    );
    // Finished items stay even if their lease is gone, because home may still want them.
    const renewed = reported.map((local) => {
      const open = grant.shards.find(({ lease }) => lease === local.shard.lease)?.open ?? [];
      return { ...local.shard, open: union([...open, ...decidedOf(local)]) };
    });
    const isSame = ({ open }: Shard, n: number) =>
      countItems(open) === countItems(reported[n]!.shard.open);
    const isConfirming = this.#now >= this.#confirmAt;
    if (isConfirming) this.#confirmAt = this.#now + confirmEveryMs(renewed.length);
    const changed = renewed.filter((shard, n) => isConfirming || !isSame(shard, n));
    await this.#publish([...fresh, ...changed].slice(0, reportsMax));
    return fresh.length > 0;
  }

  async #releaseStuck(summary: JobSummary, shards: readonly ShardStatus[]): Promise<void> {
    const isCutOff = this.#now - this.#repliedAt > abandonAfterMs && this.#failures > 10;
    // An agent is out of traffic only if its whole group is, which can then deliver nothing.
    if (isCutOff || !mayServe(this.host, summary))
      return this.#publish(shards.map(({ shard }) => ({ ...shard, open: [] })));
    const unloadable = shards.find((shard) => shard.unloadable !== '')?.unloadable;
    const isStalled =
      this.#now - this.#activeAt > (unloadable === undefined ? stallMs : stallMs / 4);
    // Paused items stay. They count as unstarted, so a group with nothing else to do steals them.
    const retainedOf = (local: ShardStatus) =>
      union([
        ...decidedOf(local),
        ...(local.full ? [] : intersect(local.pending, this.#capacity.paused)),
      ]);
    const stuck = shards.filter(
      (local) => (local.full || isStalled) && subtract(local.pending, retainedOf(local)).length > 0,
    );
    if (stuck.length === 0) return;
    if (isStalled && isRunning(summary)) this.#backOff();
    if (isStalled) this.#unloadable = unloadable ?? '';
    await this.#publish(stuck.map((local) => ({ ...local.shard, open: retainedOf(local) })));
  }

  #backOff(): void {
    const count = this.#stalls.count + 1;
    this.#stalls = {
      count,
      until: this.#now + backoffMs(count, stallMs / 2, backoffMsMax),
      workers: assumeWilling(this.host.members).workers,
    };
  }

  #deliverDue(summary: JobSummary, shards: readonly ShardStatus[]): void {
    for (const lease of this.#deliveries.keys())
      if (!shards.some(({ shard }) => shard.lease === lease)) this.#deliveries.delete(lease);
    for (const local of shards) {
      const { shard, pending, failed } = local;
      const decided = countItems(decidedOf(local));
      if (decided === 0) continue;
      const deliverer = new ShardDeliverer(
        this.host.context,
        this.job,
        summary.manifest,
        this.#callHome,
      );
      const entry = this.#deliveries.get(shard.lease) ?? {
        deliverer,
        since: this.#now,
        dueAt: 0,
        triedAt: Infinity,
      };
      this.#deliveries.set(shard.lease, entry);
      const isDue =
        this.#now - entry.since >= this.#flushDelayMs(summary, failed) &&
        decided >= (this.#grant?.deliveryItemsMin ?? 1);
      if (this.#now < entry.dueAt || !(pending.length === 0 || isDue || !isRunning(summary)))
        continue;
      entry.dueAt = Infinity;
      entry.triedAt = Math.min(entry.triedAt, this.#now);
      void retryLater(this.host, this.#deliver(entry.deliverer, shard)).then(
        () => (entry.dueAt = this.#now + redeliverAfterMs * (1 + Math.min(10, this.#failures))),
      );
    }
  }

  /** How long results wait for the rest of their shard. */
  #flushDelayMs({ open, manifest }: JobSummary, failed: number): number {
    // The caller may be waiting for them before it adds items for the idle workers.
    if (open && this.#pending < this.#capacity.workers) return shardLatencyMs / 2;
    // In a race, the last items are finished in several groups, and no shard may ever be complete.
    if (this.#grant?.isRacing) return heartbeatMsMin;
    // A pool yields results as they come. Home sizes shards by the first, and failures may end the job.
    const isAwaited = open || this.#grant?.itemMs === null || failed > manifest.failuresMax;
    // While other jobs have their turns, the shard gets no nearer to its end.
    return isAwaited || this.#capacity.isOccupied ? stallMs / 4 : flushAfterMs;
  }

  async #deliver(deliverer: ShardDeliverer, shard: Shard): Promise<void> {
    const settled = await deliverer.deliver(shard);
    this.#stalls.count = 0;
    await this.#publish([{ ...shard, open: subtract(shard.open, settled) }]);
    this.#deliveries.delete(shard.lease);
  }

  readonly #callHome: CallHome = (request) => callHome(this.host, this.job, this.#homes, request);

  async #status(): Promise<LocalStatus | undefined> {
    const reply = await this.host.context.ask(ledgerContract.listShards, { job: this.job });
    return !reply.ok && reply.fault.code === 'not-found' ? undefined : unwrap(reply).body;
  }

  async #publish(shards: Shard[]): Promise<void> {
    if (shards.length === 0) return;
    const homes = this.#grant?.homes ?? (await this.#status())?.homes ?? this.#homes;
    unwrap(
      await this.host.context.ask(ledgerContract.updateShards, {
        job: this.job,
        homes,
        shards,
      }),
    );
  }
}
