// The Donate page's kernel requests beyond the public API: limits, pausing, receipts and reports.
import { abuseContract } from '../../kernel/protocol/contracts/abuse.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { resourcesContract, type Limits } from '../../kernel/protocol/contracts/resources.ts';
import { schedulerContract, type Receipt } from '../../kernel/protocol/contracts/scheduler.ts';
import type { JobId } from '../../kernel/lib/ids.ts';
import type { ReportReason } from '../../kernel/protocol/deny-list.ts';
import type { Bus } from '../../kernel/service.ts';

export type { Receipt } from '../../kernel/protocol/contracts/scheduler.ts';

/** A report waits for the server. */
const reportTimeoutMs = 30_000;

/** Every method rejects with a message for the user. */
export interface DonorSource {
  /** Changes the limits without saying whether to donate, which is not known until the store is open. */
  limit(change: Partial<Limits>): Promise<void>;
  /** Pauses work for `ms`; 0 resumes. */
  pause(ms: number): Promise<void>;
  /** Computes one of the user's jobs to its end even while the machine is in use; null cancels that. */
  anyway(job: JobId | null): Promise<void>;
  /** This machine's receipts, the latest job first. */
  receipts(): Promise<readonly Receipt[]>;
  /** Blocks the job here and reports it to the operator. Resolves with '' once the report is delivered, or with why it is pending. */
  report(job: JobId, words: ReportWords): Promise<string>;
}

export interface ReportWords {
  readonly reason: ReportReason;
  readonly words: string;
  /** Also block everything from the job's submitter. */
  readonly submitter: boolean;
}

/** `bus` is a getter, because the kernel restarts when this tab takes over the profile's store. */
export function donorSource(bus: () => Bus): DonorSource {
  return {
    async limit(change) {
      const answer = await bus().ask(resourcesContract, 'limits', 'update', change);
      if (!answer.ok) throw new Error(answer.fault.message);
    },
    async pause(ms) {
      const answer = await bus().ask(resourcesContract, 'pause', 'replace', { ms });
      if (!answer.ok) throw new Error(answer.fault.message);
    },
    async anyway(job) {
      const answer = await bus().ask(resourcesContract, 'anyway', 'replace', { job });
      if (!answer.ok) throw new Error(answer.fault.message);
    },
    async receipts() {
      const answer = await bus().ask(schedulerContract, 'receipts', 'query', {});
      if (!answer.ok) throw new Error(answer.fault.message);
      return answer.value.body.receipts;
    },
    async report(job, words) {
      const known = await bus().ask(ledgerContract, 'jobs', 'query', {});
      if (!known.ok) throw new Error(known.fault.message);
      const manifest = known.value.body.jobs.find(({ id }) => id === job)?.manifest;
      if (manifest === undefined) throw new Error('This job is no longer available in this tab.');
      const answer = await bus().ask(abuseContract, 'reports', 'create', { job, manifest, ...words }, { timeoutMs: reportTimeoutMs });
      if (!answer.ok) throw new Error(answer.fault.message);
      return answer.value.body.why;
    },
  };
}
