// Derives a job's state and reason from its fold. Pure.
import { auditReason } from '../../../lib/verification/audit-reason.ts';
import { formatDurationLong } from '../../../lib/jobs/format-duration.ts';
import { intersect } from '../../../lib/collections/range-list.ts';
import type { DecidedSpan, JobSummary, LongItem } from '../../../protocol/contracts/ledger.ts';
import { isAudited, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { DecidedRun } from './batch-fold.ts';
import { formatLongItem } from './interruption-counter.ts';
import type { ComputedBody } from '../events/packed-events.ts';
import type { SettingsFold } from './settings-fold.ts';
import type { WorkMeter } from './work-meter.ts';
import type { Votes } from '../voting/vote-fold.ts';

export type JobState = JobSummary['state'];
export type JobStatus = Pick<JobSummary, 'state' | 'reason'>;

/** The subset of `JobFold` that the status depends on. */
interface FoldState {
  readonly settings: SettingsFold;
  readonly work: WorkMeter;
  readonly votes: Votes | undefined;
  readonly items: number;
  readonly committed: number;
  readonly failed: number;
  readonly unaccepted: number;
  readonly open: boolean;
  readonly loadError: string;
  closingChecks(): readonly unknown[];
}

interface StatusFacts {
  readonly isUnloadable: boolean;
  readonly nondeterministicPrefix: number | undefined;
  /** An undecided item that is repeatedly interrupted. */
  longItem(): LongItem | undefined;
  /** An undecided item that a donor has probably stopped at the time limit. */
  timedOutItem(): number | undefined;
}

const nondeterministicCause =
  'The function is nondeterministic: take random numbers from task.random() and the time from task.now().';

export function jobStatusOf(fold: FoldState, manifest: JobManifest, facts: StatusFacts): JobStatus {
  const { settings, items, open } = fold;
  if (settings.cancelled) return { state: 'cancelled', reason: '' };
  const failure = failureOf(fold, manifest, facts);
  if (failure !== undefined) return { state: 'failed', reason: failure };
  const decided = fold.committed + fold.failed;
  const isAllDecided = decided >= items;
  const closing = fold.closingChecks().length > 0;
  const auditing = isAllDecided && isAudited(manifest) && fold.unaccepted > 0;
  if (isAllDecided && !closing && !auditing && !open) return { state: 'done', reason: '' };
  const { totalMs } = manifest;
  if (totalMs !== undefined && fold.work.spentMs >= totalMs && !auditing)
    return {
      state: 'failed',
      reason: `The job reached its processor time limit of ${formatDurationLong(totalMs)}.`,
    };
  if (settings.paused) return { state: 'paused', reason: '' };
  const state = decided > 0 ? 'running' : 'queued';
  if (closing)
    return { state, reason: 'The last results are waiting for another donor to check them.' };
  if (auditing) return { state, reason: auditReason };
  if (isAllDecided) return { state, reason: 'Waits for more input.' };
  const timedOut = facts.timedOutItem();
  if (timedOut !== undefined)
    return {
      state,
      reason: `Item ${timedOut} seems to need more than its time limit of ${manifest.itemMs / 1_000} s, and is being retried. To allow more, submit it with a higher limit: limits={"itemMs": ...} or --item-seconds.`,
    };
  const long = facts.longItem();
  return { state, reason: long === undefined ? (fold.votes?.reason ?? '') : formatLongItem(long) };
}

function failureOf(
  fold: FoldState,
  { failuresMax }: JobManifest,
  { isUnloadable, nondeterministicPrefix }: StatusFacts,
): string | undefined {
  if (isUnloadable) return `The code cannot be loaded: ${fold.loadError}`.slice(0, 2_000);
  if (fold.failed > failuresMax)
    return `${fold.failed} ${fold.failed === 1 ? 'item' : 'items'} failed; this job allows ${failuresMax}.`;
  if (nondeterministicPrefix !== undefined)
    return `Donors got different results for most of the first ${nondeterministicPrefix} items. ${fold.votes!.nondeterminismCause ?? nondeterministicCause}`;
  const { abandoned, failedSamples, mismatch } = fold.settings.audit;
  return abandoned
    ? `The audit failed ${failedSamples} times, last at item ${mismatch}. Donors are lying, or the function is nondeterministic.`
    : undefined;
}

/**
 * In an audited job, the submitter accepts what has passed, and accepts as failed what never
 * matched.
 */
export function auditCheckOf(
  { first, end, outcome, accepted }: DecidedRun,
  body: ComputedBody,
): NonNullable<DecidedSpan['checked']> {
  const nondeterministic =
    outcome === 'failed' && intersect(body.failed, [[first, end]]).length === 0;
  return {
    nondeterministic,
    how: 'audited',
    provisional: !accepted,
    range: body.range,
    others: [],
  };
}
