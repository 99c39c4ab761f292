// Detects jobs whose results no store has room for. Only the donors know, so they are asked when a job stops making progress.
import type { JobId } from '../kernel/lib/ids.ts';
import type { JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import { schedulerContract } from '../kernel/protocol/contracts/scheduler.ts';
import { noStorageReason, type ExclusionCode } from '../kernel/protocol/exclusions.ts';
import type { Bus } from '../kernel/service.ts';

const probeEveryMs = 5_000;
const noStorage: ExclusionCode = 'no-storage';

const decidedOf = ({ committed, failed }: JobSummary) => committed + failed;
const hasWork = (job: JobSummary) => (job.state === 'queued' || job.state === 'running') && decidedOf(job) < job.items;

export class StorageWaits {
  #jobs = new Map<JobId, { readonly decided: number; checkedAt: number; isWaiting: boolean }>();
  #nextProbeAt = 0;

  constructor(
    private readonly bus: () => Bus,
    private readonly onChange: () => void,
  ) {}

  explain(job: JobSummary): JobSummary {
    const state = this.#jobs.get(job.id);
    return state?.isWaiting && state.decided === decidedOf(job) && hasWork(job) ? { ...job, reason: noStorageReason } : job;
  }

  /** Probes one stalled job at a time, in turn. */
  async refresh(jobs: readonly JobSummary[], now: number): Promise<void> {
    if (now < this.#nextProbeAt) return;
    this.#nextProbeAt = now + probeEveryMs;
    const entries = jobs.filter(hasWork).map((job) => {
      const state = this.#jobs.get(job.id);
      const decided = decidedOf(job);
      return [job.id, state?.decided === decided ? state : { decided, checkedAt: now, isWaiting: false }] as const;
    });
    this.#jobs = new Map(entries);
    const [oldest] = entries.toSorted(([, a], [, b]) => a.checkedAt - b.checkedAt);
    if (oldest === undefined || oldest[1].checkedAt === now) return;
    const [job, state] = oldest;
    state.checkedAt = now;
    const reply = await this.bus().ask(schedulerContract, 'standings', 'query', { job });
    const isWaiting = reply.ok && reply.value.body.members.some(({ standing }) => standing?.excludedBy === noStorage);
    if (isWaiting === state.isWaiting) return;
    state.isWaiting = isWaiting;
    this.onChange();
  }
}
