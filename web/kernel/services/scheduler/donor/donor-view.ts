// What the donor's components know of this tab and its group, as others last reported it.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { hasEnded } from '../../../../protocol/jobs/terminal-states.ts';
import { jobsPerIdentityMax } from '../../../../protocol/limits.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { ResourceState } from '../../../../protocol/contracts/resources.ts';

export class DonorView {
  jobs: ReadonlyMap<JobId, JobSummary> = new Map();
  members: readonly Member[] = [];
  resources: ResourceState | undefined;
  readonly #allocations = new Map<JobId, { readonly by: PeerId; readonly allocated: boolean }>();

  constructor(private readonly scope: { readonly isClosed: boolean }) {}

  /** How many cores may compute now. */
  get workers(): number {
    return this.scope.isClosed ? 0 : (this.resources?.workersAllowed ?? 0);
  }

  hasEnded(id: JobId): boolean {
    const job = this.jobs.get(id);
    return job !== undefined && hasEnded(job);
  }

  onAllocation(by: PeerId, job: JobId, allocated: boolean): void {
    this.#allocations.delete(job);
    evictOldest(this.#allocations.set(job, { by, allocated }), jobsPerIdentityMax);
  }

  /** Whether the job's steward has chosen this tab; null if no live one has decided. */
  allocated(job: JobId): boolean | null {
    const { by, allocated = null } = this.#allocations.get(job) ?? {};
    return this.members.some(({ peer, status }) => peer === by && status === 'alive')
      ? allocated
      : null;
  }
}
