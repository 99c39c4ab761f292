// Decides which jobs of this group are worth offering to others. A job that its home finishes soon
// is never sharded.
import type { JobId, PeerId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { countItems } from '../../lib/collections/range-list.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { queueClient } from '../../clients/queue.ts';
import { assumeWilling, workersOf } from './worker-census.ts';
import { isRunning, type ShardsContext } from './shards-context.ts';
import { undecidedCount } from '../../lib/jobs/item-counts.ts';

/** Long enough for an engine to start and for the job's rate to show. */
export const observeMs = 5_000;
const worthShardingMs = 15_000;
/** How long the elected coordinator has for a job's first lease. */
const firstLeaseMs = 3 * observeMs;

export class JobDemand {
  #backlogSince = new Map<JobId, number>();

  constructor(private readonly host: ShardsContext) {}

  /** Call after each change of the jobs. */
  update(): void {
    const now = this.host.context.platform.clock.now();
    const waiting = [...this.host.jobs.values()].filter(
      (job) => job.away === undefined && isRunning(job) && undecidedCount(job) > 0,
    );
    this.#backlogSince = new Map(waiting.map(({ id }) => [id, this.#backlogSince.get(id) ?? now]));
  }

  /**
   * Whether any member may act as the job's coordinator (rule 8), because the elected one has leased
   * nothing. Whoever writes the first lease is then elected.
   */
  isNeglected({ id, sharding }: JobSummary): boolean {
    const since = this.#backlogSince.get(id) ?? Infinity;
    return (
      (sharding?.version ?? 0) === 0 &&
      this.host.context.platform.clock.now() - since >= firstLeaseMs
    );
  }

  /** @throws FaultError */
  async needsWorkers(job: JobSummary): Promise<boolean> {
    const { context, members, view } = this.host;
    const since = this.#backlogSince.get(job.id);
    if (since === undefined) return false;
    if (job.sharding?.active === true) return true;
    if (view.neighbours.length === 0) return false;
    if (assumeWilling(members).workers === 0) return true;
    if (
      context.platform.clock.now() - since < observeMs ||
      (job.isAdvancing === true &&
        (1_000 * undecidedCount(job)) / job.ratePerSecond < worthShardingMs)
    )
      return false;
    const { records } = unwrap(await queueClient.listRecords(context, { job: job.id })).body;
    const claimsOf = (peer: PeerId) =>
      records.filter(({ owner }) => owner === peer).map(({ range }) => range);
    return (
      undecidedCount(job) >
      countItems(members.flatMap((member) => claimsOf(member.peer).slice(0, workersOf(member))))
    );
  }
}
