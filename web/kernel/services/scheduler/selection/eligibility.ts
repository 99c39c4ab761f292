// Decides whether this tab may claim a part of a job, and why not. Pure.
import type { IdentityId } from '../../../../lib/ids.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { ResourceState } from '../../../../protocol/contracts/resources.ts';
import type { ExclusionCode } from '../../../../protocol/donors/job-exclusions.ts';
import type { ReasonCode } from '../../../../protocol/donors/idle-reasons.ts';
import { isVoted } from '../../../../protocol/jobs/job-manifest.ts';
import { filterReasonOf } from '../../../../protocol/contracts/job-filter.ts';

/** Why this tab is backing off from a job. */
export type JobBackoffCode = Extract<
  ExclusionCode,
  'unloadable' | 'no-engine' | 'no-wasm' | 'browser-limit' | 'no-data' | 'no-storage' | 'broken'
>;

export interface EligibilityFacts {
  readonly self: IdentityId;
  readonly job: Pick<JobSummary, 'id' | 'manifest' | 'home' | 'unwritable' | 'caught'>;
  /** Undefined unless the service runs and has received a resource state. */
  readonly resources: ResourceState | undefined;
  readonly hasWork: boolean;
  readonly backoff: JobBackoffCode | undefined;
  /** Whether an item has needed more than the donor allows, and no part of the job still runs. */
  readonly hasOutgrownMemory: boolean;
  /** Whether a part's files exceed what the donor may still download today. */
  readonly exceedsAllowance: boolean;
  /** Whether another part fits beside the claimed ones. */
  readonly hasMemory: boolean;
  readonly hasCommitBacklog: boolean;
  /** How many parts this tab has claimed. */
  readonly claimed: number;
}

export interface Refusal {
  /**
   * 'excluded': the job must not run here, so its runs stop. 'unable': no part of it may start now.
   * 'full': none fits until another part has ended. 'busy': one could start, but is better left to
   * others.
   */
  readonly kind: 'excluded' | 'unable' | 'full' | 'busy';
  /** What the job's submitter is told. */
  readonly code: ExclusionCode | ReasonCode;
}

/** Undefined if the tab may claim. Lasting reasons take precedence over passing ones. */
export function refusalOf(facts: EligibilityFacts): Refusal | undefined {
  const { self, job, resources, backoff } = facts;
  if (resources === undefined) return { kind: 'unable', code: 'starting' };
  const { anyway, limits, reason, state } = resources;
  const idleCode = reason.code || 'starting';
  const exclusion =
    ledgerExclusionOf(facts) ||
    filterReasonOf(job, limits, self) ||
    (facts.hasOutgrownMemory ? 'job-memory' : '');
  if (exclusion !== '') return { kind: 'excluded', code: state === 'off' ? idleCode : exclusion };
  // The user is at the machine or does not donate, and only their forced job runs.
  if (anyway?.alone === true && anyway.job !== job.id) return { kind: 'excluded', code: idleCode };
  if (resources.workersAllowed === 0 || resources.finishing)
    return { kind: 'unable', code: idleCode };
  if (!facts.hasWork) return { kind: 'unable', code: 'nothing-wanted' };
  if (facts.exceedsAllowance) return { kind: 'unable', code: 'job-traffic' };
  if (backoff !== undefined) return { kind: 'unable', code: backoff };
  const code = facts.claimed > 0 ? 'other-jobs' : 'none-free';
  if (!facts.hasMemory) return { kind: 'full', code };
  return facts.hasCommitBacklog ? { kind: 'busy', code } : undefined;
}

function ledgerExclusionOf({ job, self }: EligibilityFacts): ExclusionCode | '' {
  if (job.unwritable) return 'ledger-full';
  // The submitter of an unchecked job has rejected this donor's results.
  return job.caught?.includes(self) === true && !isVoted(job.manifest) ? 'voided' : '';
}
