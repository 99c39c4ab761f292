// Finds the running jobs that near their date. Only a job's submitter can extend it, and a store has
// an identity of its own, so it reports them to its command.
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { KernelHost } from '../../sdk/host/kernel-host.ts';
import { isRenewalDue } from '../../../protocol/jobs/job-life.ts';

export interface DueJob {
  readonly id: string;
  readonly submitter: string;
}

/** A store that has just started first learns what has happened while it was off. */
const firstCheckMs = 60_000;
const checkEveryMs = 3_600_000;

/** Reports a job again at each check, until it is extended. Ends when the host's clock stops. */
export function watchDueRenewals(
  host: Pick<KernelHost, 'bus' | 'clock'>,
  report: (jobs: DueJob[]) => void,
): void {
  const check = async () => {
    host.clock.after(checkEveryMs, () => void check());
    const reply = await host.bus().ask(ledgerContract.listJobs, {});
    const due = (reply.ok ? reply.value.body.jobs : [])
      .filter((job) => isRenewalDue(job, host.clock.wall()))
      .map(({ id, manifest }) => ({ id, submitter: manifest.submitter }));
    if (due.length > 0) report(due);
  };
  host.clock.after(firstCheckMs, () => void check());
}
