// The Donate page's kernel requests beyond the public API: limits, pausing, receipts and reports.
import type { CallCode, callCodeReader } from '../../client/sdk/inputs/call-code-reader.ts';
import type { catchUpJob } from '../../client/sdk/jobs/catch-up.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import {
  ledgerContract,
  type JobSelection,
  type JobSummary,
} from '../../protocol/contracts/ledger.ts';
import { resourcesContract, type Limits } from '../../protocol/contracts/resources.ts';
import { schedulerContract, type Receipt } from '../../protocol/contracts/scheduler.ts';
import type { JobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { ReportReason } from '../../protocol/operator/deny-list.ts';
import type { Bus } from '../../platform/service.ts';

export type { Receipt } from '../../protocol/contracts/scheduler.ts';

/** A report waits for the server. */
const reportTimeoutMs = 30_000;

/** Every method rejects with a message for the user. */
export interface DonorSource {
  /**
   * Changes the limits without saying whether to donate, which is not known until the store is
   * open.
   */
  limit(change: Partial<Limits>): Promise<void>;
  /** Pauses work for `ms`; 0 resumes. */
  pause(ms: number): Promise<void>;
  /**
   * Computes one of the user's jobs to its end even while the machine is in use; null cancels that.
   */
  anyway(job: JobId | null): Promise<void>;
  /** Starts handing over the running items. The snapshot's `handOver` has the outcome. */
  handOver(): Promise<void>;
  /** This machine's receipts, the latest job first. */
  receipts(): Promise<readonly Receipt[]>;
  /** Unfinished jobs, then those that this machine has worked on, then other recent ones. */
  recentJobs(max: number): Promise<readonly RecentJob[]>;
  /** Fetches the events that this tab lacks. Unlike `lull.find`, it starts no polling. */
  catchUp(job: JobSummary): Promise<void>;
  /** Returns a function that resolves with the code that the job's calls have brought so far. */
  codeOfCalls(job: JobId): () => Promise<CallCode>;
  /**
   * Blocks the job here and reports it to the operator. Resolves with '' once the report is
   * delivered, or with why it is pending.
   */
  report(job: JobId, report: JobReportInput): Promise<string>;
}

export interface RecentJob {
  readonly id: JobId;
  readonly name: string;
  /** Undefined once the job has expired or was deleted. */
  readonly summary: JobSummary | undefined;
  /** Its successful items, and all its time. Undefined if this machine has not worked on the job. */
  readonly share: Pick<Receipt, 'items' | 'cpuMs'> | undefined;
}

export interface JobReportInput {
  readonly reason: ReportReason;
  readonly words: string;
  /** Also block everything from the job's submitter. */
  readonly submitter: boolean;
}

/** A receipt counts failed attempts too, and calls that raised, which the job does not count as done. */
export const shareOf = (
  { items, failed, cpuMs }: Receipt,
  job: JobSummary | undefined,
): RecentJob['share'] => ({
  items: Math.min(items - failed, job === undefined || job.partial ? Infinity : job.committed),
  cpuMs,
});

/** `bus` is a getter, because the kernel restarts when this tab takes over the profile's store. */
export function donorSource(
  bus: () => Bus,
  fetchEvents: typeof catchUpJob,
  createCodeReader: typeof callCodeReader,
): DonorSource {
  const receipts = async () =>
    unwrap(await bus().ask(schedulerContract.listReceipts, {})).body.receipts;
  const jobIds = async (selection: JobSelection) =>
    unwrap(await bus().ask(ledgerContract.listJobIds, selection)).body.jobs;
  const summaryOf = async (job: JobId) =>
    unwrap(await bus().ask(ledgerContract.listJobs, { job })).body.jobs.find(
      ({ id }) => id === job,
    );
  const requireSummary = async (job: JobId) => {
    const summary = await summaryOf(job);
    if (summary === undefined) throw new Error('This job is no longer available in this tab.');
    return summary;
  };
  return {
    async limit(change) {
      unwrap(await bus().ask(resourcesContract.setLimits, change));
    },
    async pause(ms) {
      unwrap(await bus().ask(resourcesContract.pause, { ms }));
    },
    async anyway(job) {
      unwrap(await bus().ask(resourcesContract.forceJob, { job }));
    },
    async handOver() {
      await bus().ask(schedulerContract.handOverStates, {});
    },
    receipts,
    async recentJobs(max) {
      const [unfinished, own, all] = await Promise.all([
        jobIds({ unfinished: true }),
        receipts(),
        jobIds({}),
      ]);
      const ids = [...new Set([...unfinished, ...own.map(({ job }) => job), ...all])].slice(0, max);
      const jobs = await Promise.all(
        ids.map(async (id) => {
          const [summary, receipt] = [await summaryOf(id), own.find(({ job }) => job === id)];
          const name = summary?.manifest.name ?? receipt?.name;
          const share = receipt && shareOf(receipt, summary);
          return name === undefined ? [] : [{ id, name, summary, share }];
        }),
      );
      return jobs.flat();
    },
    async catchUp({ id: job, partial }) {
      // Another group's job is kept up to date here only once it has been looked up.
      if (partial) await bus().ask(ledgerContract.findJob, { job });
      for (const { peer, status } of unwrap(await bus().ask(membershipContract.getView, {})).body
        .members)
        if (status === 'alive' && peer !== bus().self.peer)
          if ((await fetchEvents(bus(), job, peer)) !== 'no answer') return;
    },
    codeOfCalls(job) {
      const read = createCodeReader(bus);
      return async () => read(await requireSummary(job));
    },
    async report(job, report) {
      const { manifest } = await requireSummary(job);
      const reply = await bus().ask(
        abuseContract.reportJob,
        { job, manifest, ...report },
        { timeoutMs: reportTimeoutMs },
      );
      return unwrap(reply).body.reason;
    },
  };
}
