// Decides which jobs of this group are worth offering to others. A job that its home finishes soon
// is never sharded. An open job is judged by all its rounds, because other groups start it only once.
import type { JobId, PeerId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { JobOffer } from '../../../protocol/contracts/shards.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { capacityOf } from './planner.ts';
import { assumeWilling, workersOf } from './worker-census.ts';
import { isRunning, type ShardsContext } from './shards-context.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';

/** Long enough for an engine to start and for the job's rate to show. */
export const observeMs = 5_000;
const worthShardingMs = 15_000;
/** How long the elected coordinator has for a job's first lease. */
const firstLeaseMs = 3 * observeMs;
/** How long other groups stand by for an open job's next round. */
const standByMs = 60_000;

interface History {
  readonly job: JobSummary;
  readonly at: number;
  /** Since when it has had undecided items; undefined without any. */
  readonly backlogSince: number | undefined;
  /** When it last got a result or a lease, or had no undecided item. */
  readonly servedAt: number;
  /** Whether it has more items than the home finishes as soon as other groups could. */
  readonly isOverflowing: boolean;
  /** For how long in total, and when last. */
  readonly overflowMs: number;
  readonly overflowAt: number;
}

export class JobDemand {
  #histories = new Map<JobId, History>();

  constructor(private readonly host: ShardsContext) {}

  /** Call after each change of the jobs. */
  update(): void {
    const own = [...this.host.jobs.values()].filter((job) => !job.away && isRunning(job));
    this.#histories = new Map(own.map((job) => [job.id, this.#historyOf(job)]));
  }

  /**
   * Whether any member may act as the job's coordinator (rule 8), because the elected one has leased
   * nothing. Whoever writes the first lease is then elected.
   */
  isNeglected({ id, sharding }: JobSummary): boolean {
    const since = this.#histories.get(id)?.backlogSince ?? Infinity;
    return (sharding?.version ?? 0) === 0 && this.#now - since >= firstLeaseMs;
  }

  offerOf(job: JobSummary): JobOffer {
    const { submitter, createdAt } = job.manifest;
    const waitedMs = this.#now - this.#historyOf(job).servedAt;
    const undecidedItems = undecidedCount(job);
    return { job: job.id, submitter, priority: job.priority, createdAt, undecidedItems, waitedMs };
  }

  /** Whether other groups should keep asking, though the job may have nothing for them now. */
  expectsRounds(job: JobSummary): boolean {
    if (!job.open || !this.#histories.has(job.id) || this.host.view.neighbours.length === 0)
      return false;
    const { overflowMs, overflowAt } = this.#historyOf(job);
    const { workers } = assumeWilling(this.host.members);
    const leftMs = ((job.itemMs ?? 0) * undecidedCount(job)) / Math.max(1, workers);
    const isWorthwhile =
      job.sharding !== undefined ||
      (overflowMs >= observeMs && overflowMs + leftMs >= worthShardingMs);
    return isWorthwhile && this.#now - overflowAt < standByMs;
  }

  /** @throws FaultError */
  async needsWorkers(job: JobSummary): Promise<boolean> {
    const { context, members, view } = this.host;
    const { backlogSince, isOverflowing } = this.#histories.get(job.id) ?? {};
    if (backlogSince === undefined) return false;
    if (job.sharding?.active === true) return true;
    if (view.neighbours.length === 0) return false;
    if (assumeWilling(members).workers === 0 || (isOverflowing && this.expectsRounds(job)))
      return true;
    if (
      this.#now - backlogSince < observeMs ||
      (job.isAdvancing === true &&
        (1_000 * undecidedCount(job)) / job.ratePerSecond < worthShardingMs)
    )
      return false;
    const { records } = unwrap(await context.ask(queueContract.listRecords, { job: job.id })).body;
    const claimsOf = (peer: PeerId) =>
      records.filter(({ owner }) => owner === peer).map(({ range }) => range);
    return (
      undecidedCount(job) >
      countItems(members.flatMap((member) => claimsOf(member.peer).slice(0, workersOf(member))))
    );
  }

  get #now(): number {
    return this.host.context.platform.clock.now();
  }

  /** The job's history, continued until now. */
  #historyOf(job: JobSummary): History {
    const now = this.#now;
    const before = this.#histories.get(job.id);
    const { workers } = assumeWilling(this.host.members);
    const isOverflowing = undecidedCount(job) > capacityOf(workers, job.itemMs ?? null);
    const isWaiting =
      before?.backlogSince !== undefined &&
      before.job.committed === job.committed &&
      before.job.sharding?.version === job.sharding?.version;
    const wasOverflowing = before?.isOverflowing === true;
    return {
      job,
      at: now,
      backlogSince: undecidedCount(job) > 0 ? (before?.backlogSince ?? now) : undefined,
      servedAt: isWaiting ? before.servedAt : now,
      isOverflowing,
      overflowMs: (before?.overflowMs ?? 0) + (wasOverflowing ? now - before.at : 0),
      overflowAt: isOverflowing || wasOverflowing ? now : (before?.overflowAt ?? -Infinity),
    };
  }
}
