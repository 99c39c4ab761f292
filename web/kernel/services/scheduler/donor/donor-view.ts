// What the donor's components know of this tab and its group, as other services last published it.
import type { JobId } from '../../../lib/ids.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { ResourceState } from '../../../protocol/contracts/resources.ts';

export class DonorView {
  jobs: ReadonlyMap<JobId, JobSummary> = new Map();
  members: readonly Member[] = [];
  resources: ResourceState | undefined;

  constructor(private readonly scope: { readonly isClosed: boolean }) {}

  /** How many cores may compute now. */
  get workers(): number {
    return this.scope.isClosed ? 0 : (this.resources?.workersAllowed ?? 0);
  }

  hasEnded(id: JobId): boolean {
    const state = this.jobs.get(id)?.state;
    return state === 'cancelled' || state === 'failed' || state === 'done';
  }
}
