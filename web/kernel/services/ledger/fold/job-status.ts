// Derives a job's state and activity from its fold. Pure.
import { intersect } from '../../../../lib/collections/range-list.ts';
import type { DecidedSpan, JobSummary, LongItem } from '../../../../protocol/contracts/ledger.ts';
import { isAudited, type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import type { DecidedRun } from './batch-fold.ts';
import type { ComputedBody } from '../events/packed-events.ts';
import type { SettingsFold } from './settings-fold.ts';
import type { WorkMeter } from './work-meter.ts';
import type { Votes } from '../voting/vote-fold.ts';
import type { DelayCause, FailureCause } from '../../../../protocol/jobs/activity.ts';

export type JobState = JobSummary['state'];
export type JobStatus = Pick<JobSummary, 'state' | 'activity'>;

/** The subset of `JobFold` that the status depends on. */
interface FoldState {
  readonly settings: SettingsFold;
  readonly work: WorkMeter;
  readonly votes: Votes | undefined;
  readonly items: number;
  readonly committed: number;
  readonly failed: number;
  readonly withdrawn: number;
  readonly unaccepted: number;
  readonly open: boolean;
  readonly loadError: string;
  closingChecks(): readonly unknown[];
}

interface StatusFacts {
  readonly isUnloadable: boolean;
  readonly nondeterministicItems: number | undefined;
  /** An undecided item that is repeatedly interrupted. */
  longItem(): LongItem | undefined;
  /** An undecided item that a donor has probably stopped at the time limit. */
  timedOutItem(): number | undefined;
}

export function jobStatusOf(fold: FoldState, manifest: JobManifest, facts: StatusFacts): JobStatus {
  const { settings, items, open } = fold;
  if (settings.cancelled) return { state: 'cancelled', activity: { kind: 'ended' } };
  const failure = failureOf(fold, manifest, facts);
  if (failure !== undefined) return { state: 'failed', activity: { kind: 'failed', ...failure } };
  const decided = fold.committed + fold.failed;
  const isAllDecided = decided + fold.withdrawn >= items;
  const closing = fold.closingChecks().length > 0;
  const auditing = isAllDecided && isAudited(manifest) && fold.unaccepted > 0;
  if (isAllDecided && !closing && !auditing && !open)
    return { state: 'done', activity: { kind: 'ended' } };
  const { totalMs } = manifest;
  if (totalMs !== undefined && fold.work.spentMs >= totalMs && !auditing)
    return { state: 'failed', activity: { kind: 'failed', cause: 'time-limit', totalMs } };
  if (settings.paused) return { state: 'paused', activity: { kind: 'paused' } };
  const state = decided > 0 ? 'running' : 'queued';
  if (closing) return { state, activity: { kind: 'waiting', cause: 'last-checks' } };
  if (auditing) return { state, activity: { kind: 'waiting', cause: 'audit' } };
  if (isAllDecided) return { state, activity: { kind: 'awaiting-input' } };
  const delay = delayOf(fold, manifest, facts);
  return { state, activity: delay ? { kind: 'delayed', ...delay } : { kind: 'running' } };
}

function delayOf(
  fold: FoldState,
  { itemMs }: JobManifest,
  facts: StatusFacts,
): DelayCause | undefined {
  const item = facts.timedOutItem();
  if (item !== undefined) return { cause: 'item-timeout', item, itemMs };
  const long = facts.longItem();
  return long ? { cause: 'interruptions', ...long } : fold.votes?.delay;
}

function failureOf(
  fold: FoldState,
  { failuresMax }: JobManifest,
  { isUnloadable, nondeterministicItems }: StatusFacts,
): FailureCause | undefined {
  if (isUnloadable) return { cause: 'unloadable', message: fold.loadError };
  if (fold.failed > failuresMax) return { cause: 'failed-items', failed: fold.failed, failuresMax };
  if (nondeterministicItems !== undefined) {
    const disagreement = fold.votes!.nondeterminismCause ?? null;
    return { cause: 'nondeterminism', items: nondeterministicItems, disagreement };
  }
  const { abandoned, failedSamples, mismatch } = fold.settings.audit;
  return abandoned ? { cause: 'audit-mismatch', times: failedSamples, item: mismatch } : undefined;
}

/**
 * In an audited job, the submitter accepts what has passed, and accepts as failed what never
 * matched or is a call that raised.
 */
export function auditCheckOf(
  { first, end, outcome, accepted, raised }: DecidedRun,
  body: ComputedBody,
): NonNullable<DecidedSpan['checked']> {
  const nondeterministic =
    outcome === 'failed' && !raised && intersect(body.failed, [[first, end]]).length === 0;
  return {
    nondeterministic,
    how: 'audited',
    provisional: !accepted,
    range: body.range,
    others: [],
  };
}
