// Follows the jobs of a store node, whose ledger has those of every group.
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Scope } from '../../../platform/runtime/scope.ts';
import type { Bus } from '../../../platform/service.ts';

const repeatEveryMs = 5_000;

/** Calls `onJobs` on each change, and regularly, because a job that stands still causes none. */
export function followJobs(
  scope: Scope,
  bus: Bus,
  onJobs: (jobs: readonly JobSummary[]) => void,
): void {
  let latest: readonly JobSummary[] = [];
  scope.defer(bus.watch(ledgerContract, 'jobs', ({ jobs }) => onJobs((latest = jobs))));
  scope.every(repeatEveryMs, () => onJobs(latest));
}
