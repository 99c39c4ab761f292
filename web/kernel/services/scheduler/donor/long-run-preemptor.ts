// Makes long runs yield to a submitter who has waited for a minute (core-shares.ts decides which).
import type { IdentityId, JobId, RecordId } from '../../../lib/ids.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { queueClient } from '../../../clients/queue.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { hasCheckpoints } from '../../../protocol/jobs/job-manifest.ts';
import type { ServiceContext } from '../../../service.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';
import type { DonorView } from './donor-view.ts';
import {
  coreShareOf,
  partsBeyondShare,
  type HeldPart,
  type SubmitterDemand,
} from '../balancing/core-shares.ts';

/** How long a submitter waits, and how long a run lasts, before one yields to the other. */
export const patienceMs = 60_000;
const checkEveryMs = 2_000;

export class LongRunPreemptor {
  /** The submitters whose latest run here was long. */
  readonly #longRunners = new Set<IdentityId>();
  #waitingSince = new Map<IdentityId, number>();
  #seenAt = new Map<RecordId, number>();
  #saturated: ReadonlySet<IdentityId> = new Set();
  #checkAt = 0;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly view: DonorView,
    private readonly parts: ClaimedParts,
    /** The jobs that have work, and that this donor would run. */
    private readonly runnableJobs: () => readonly JobSummary[],
  ) {}

  /** Whether the submitter's long runs hold their whole share, so that it gets no further core. */
  isSaturated(submitter: IdentityId): boolean {
    return this.#saturated.has(submitter);
  }

  /** While submitters compete, a part claimed ahead for one of these cores would only be stuck. */
  get blockedCores(): number {
    const { length } = this.#longRuns();
    return length > 0 && this.#isContended(this.runnableJobs()) ? length : 0;
  }

  onPartFinished(submitter: IdentityId, workerMs: number): void {
    if (workerMs < patienceMs) this.#longRunners.delete(submitter);
  }

  /** Called periodically. */
  async tick(): Promise<void> {
    const { clock } = this.context.platform;
    if (clock.now() < this.#checkAt) return;
    const jobs = this.runnableJobs();
    for (const submitter of this.#longRunners)
      if (!jobs.some((job) => submitterOf(job) === submitter)) this.#longRunners.delete(submitter);
    for (const { job } of this.#longRuns()) this.#longRunners.add(submitterOf(job));
    this.#checkAt = Infinity;
    const demands = await this.#survey(this.#isContended(jobs) ? jobs : []);
    this.#checkAt = clock.now() + checkEveryMs;
    this.#enforceShares(demands);
  }

  #longRuns(): ClaimedPart[] {
    const now = this.context.scope.now();
    return this.parts.needingCore().filter((part) => part.ranMs(now) >= patienceMs);
  }

  #isContended(jobs: readonly JobSummary[]): boolean {
    return new Set(jobs.map(submitterOf)).size > 1;
  }

  async #survey(jobs: readonly JobSummary[]): Promise<SubmitterDemand[]> {
    const now = this.context.platform.clock.now();
    const demands = new Map<IdentityId, { held: HeldPart[]; waiting: number }>();
    for (const job of jobs) {
      const demand = demands.get(submitterOf(job)) ?? { held: [], waiting: 0 };
      demands.set(submitterOf(job), demand);
      for (const { record, range, state, run } of await this.#recordsOf(job.id)) {
        if (state === 'waiting') demand.waiting++;
        if (state !== 'claimed' || run === 'paused') continue;
        demand.held.push({
          record,
          hasCheckpoints: hasCheckpoints(job.manifest),
          seenAt: this.#seenAt.get(record) ?? now,
          firstItem: range[0],
        });
      }
    }
    const all = [...demands].map(([submitter, demand]) => ({ submitter, ...demand }));
    this.#seenAt = new Map(all.flatMap(({ held }) => held.map((one) => [one.record, one.seenAt])));
    this.#waitingSince = new Map(
      all
        .filter(({ waiting }) => waiting > 0)
        .map(({ submitter }) => [submitter, this.#waitingSince.get(submitter) ?? now]),
    );
    return all;
  }

  async #recordsOf(job: JobId) {
    const reply = await queueClient.listRecords(this.context, { job });
    return reply.ok ? reply.value.body.records : [];
  }

  #enforceShares(demands: readonly SubmitterDemand[]): void {
    const now = this.context.platform.clock.now();
    const cores = this.view.members
      .filter(({ status }) => status === 'alive')
      .reduce((sum, { offer }) => sum + (offer?.sandbox.workersAllowed ?? 0), 0);
    const saturated = new Set<IdentityId>();
    for (const { submitter, held } of demands) {
      if (!this.#longRunners.has(submitter)) continue;
      const share = coreShareOf(submitter, demands, cores);
      // With more submitters than cores, they take turns instead.
      if (share > 0 && share < cores && held.length >= share) saturated.add(submitter);
      const isOverdue = [...this.#waitingSince].some(
        ([other, since]) => other !== submitter && now - since >= patienceMs,
      );
      if (!isOverdue) continue;
      const surplus = new Set(partsBeyondShare(held, share));
      const yielding = this.#longRuns().filter(
        (part) => surplus.has(part.record) && !isProtected(part),
      );
      this.parts.stop(yielding, 'preempted');
    }
    this.#saturated = saturated;
  }
}

const submitterOf = ({ manifest }: JobSummary) => manifest.submitter;
/** Stopping it again could keep it from ever finishing. */
const isProtected = ({ job, wasPreempted }: ClaimedPart) =>
  wasPreempted && !hasCheckpoints(job.manifest);
