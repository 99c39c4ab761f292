// Derives the state and the counts that every page, title and notification shows for a job. They
// differ from the ledger's, where 'running' means that some item is decided, 'done' that every item
// has an outcome, even a failure, and a rerun has only the items that it computes itself. Pure.
import type { Job } from '../../client/api/types.ts';
import { count, plural } from '../../data/text/format.ts';
import { isWaitingFor, type JobActivity, type WaitCause } from '../../protocol/jobs/activity.ts';
import {
  doneCount,
  totalCount,
  undecidedCount,
  type ItemCounts,
} from '../../protocol/jobs/item-counts.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { isEvictable } from '../../protocol/objects/retention.ts';
import { joinedMembers, type DashboardSnapshot } from '../snapshot-store.ts';

export interface DisplayState {
  readonly state: JobSummary['state'] | 'loading' | 'waiting' | 'unknown';
  readonly tone: 'tide' | 'dusk' | 'coral' | 'mute';
  /** Detail shown beside the state, or ''. */
  readonly beside: string;
}

export interface DisplayStatus extends DisplayState, ItemCounts {
  /** Results that a rerun has lost with an earlier job. They count as neither done nor failed. */
  readonly lost: number;
}

export type Viewpoint = Pick<
  DashboardSnapshot,
  | 'self'
  | 'phase'
  | 'group'
  | 'groups'
  | 'running'
  | 'jobs'
  | 'isJobFound'
  | 'unconfirmedBefore'
  | 'clockAheadMs'
>;

/** What a page has found out about a job beyond the snapshot. */
export interface Observations {
  readonly handle?: Pick<Job, 'state' | 'activity' | 'progress'> | undefined;
  /** The members have been asked, and none works on the job. */
  readonly isIdle?: boolean;
  readonly storedBytes?: number | undefined;
}

export function displayStatusOf(
  summary: JobSummary,
  view: Viewpoint,
  seen: Observations = {},
): DisplayStatus {
  const { handle } = seen;
  const job = {
    ...summary,
    ...(handle && handle.state !== 'uploading' && { state: handle.state }),
    activity: handle?.activity ?? summary.activity,
  };
  const lost = lostCountOf(job, view);
  const { items, committed, failed, withdrawn, computedLocally, reused } =
    handle?.progress ?? wholeCountsOf(job);
  const counts = { items, committed, failed, withdrawn, computedLocally, reused };
  const shown = hasEnded(job)
    ? endedStateOf(job, counts, seen)
    : unfinishedStateOf(job, counts, view, seen);
  // Green would promise results that may turn out to be gone.
  if (lost === null && shown.state === 'done' && shown.tone === 'tide')
    return { ...counts, ...shown, tone: 'mute', lost: 0 };
  if (!lost) return { ...counts, ...shown, lost: 0 };
  const loss = `${plural(lost, 'result is', 'results are')} missing: an earlier job is gone`;
  return {
    ...counts,
    committed: committed - lost,
    lost,
    state: shown.state,
    tone: shown.tone === 'tide' ? 'dusk' : shown.tone,
    beside: shown.beside === '' ? loss : `${shown.beside}; ${loss}`,
  };
}

/** Formats the state as plain text, such as 'done, 3 of 10 items failed'. */
export const formatDisplayState = ({ state, beside }: DisplayState): string =>
  beside === '' ? state : `${state}${state === 'waiting' ? '' : ','} ${beside}`;

/** Counts the results that a rerun takes over as its own. */
export function wholeCountsOf(job: JobSummary): JobSummary {
  const items = job.manifest.rerun?.items ?? job.items;
  return items === job.items
    ? job
    : { ...job, items, committed: job.committed + items - job.items };
}

/** null while an earlier job is still being looked for. */
function lostCountOf({ manifest: { rerun }, items }: JobSummary, view: Viewpoint): number | null {
  if (rerun === undefined || rerun.items === items) return 0;
  const earlier = view.jobs?.find(({ id }) => id === rerun.of);
  if (earlier !== undefined) return lostCountOf(earlier, view);
  const isFound = view.isJobFound[rerun.of];
  return isFound === undefined ? null : isFound ? 0 : rerun.items - items;
}

const as = (
  state: DisplayState['state'],
  tone: DisplayState['tone'],
  beside = '',
): DisplayState => ({
  state,
  tone,
  beside,
});

function endedStateOf(
  { state, release }: JobSummary,
  counts: ItemCounts,
  { storedBytes }: Observations,
): DisplayState {
  const { failed, committed, withdrawn } = counts;
  const items = totalCount(counts);
  if (state === 'failed') return as(state, 'coral');
  if (state === 'done' && failed > 0) {
    if (doneCount(counts) > 0 || withdrawn)
      return as(state, 'dusk', `${count(failed)} of ${plural(items, 'item')} failed`);
    const all = items === 1 ? 'its only item' : `all ${count(items)} items`;
    return as(state, 'coral', `${all} failed`);
  }
  if (committed > 0 && storedBytes === 0 && isEvictable(release))
    return as(state, 'mute', 'results removed or offline');
  return as(state, state === 'done' ? 'tide' : 'mute');
}

/** Causes for which a job would not advance even on an idle donor. */
const obstacles: Partial<Record<WaitCause['cause'], string>> = {
  'no-storage': 'for storage',
  'too-few-donors': 'for more donors to check it',
  'last-checks': 'for its last checks',
  'silent-home': 'for another group',
  'silent-leaseholder': 'for another group',
  unreachable: 'for a route to the donors',
  'ledger-full': 'for room in its ledger',
  refused: 'for a donor that accepts it',
  'site-upgraded': 'for a reload of this page',
  'link-replaced': 'for the new invite link',
};

function pauseReasonOf(activity: JobActivity): string {
  if (activity.kind === 'suspended') return 'by the operator';
  return isWaitingFor({ activity }, 'no-caller') ? 'until its program is back' : '';
}

function unfinishedStateOf(
  job: JobSummary,
  counts: ItemCounts,
  view: Viewpoint,
  seen: Observations,
): DisplayState {
  const { state, activity, manifest } = job;
  if (state === 'paused') return as(state, 'dusk', pauseReasonOf(activity));
  if (state === 'queued' && job.isLoading) return as('loading', 'mute');
  const isMine = manifest.submitter === view.self?.identity;
  if (activity.kind === 'auditing') return as('running', 'tide', 'auditing');
  if (isWaitingFor(job, 'audit'))
    return isMine && view.running.value.some((run) => run.job === job.id)
      ? as('running', 'tide', 'auditing')
      : as('waiting', 'dusk', isMine ? 'for your audit' : 'for its submitter’s audit');
  if (counts.computedLocally) return as('running', 'tide');
  if (job.open && undecidedCount(counts) <= 0) return as('waiting', 'mute', 'for more input');
  const obstacle = activity.kind === 'waiting' ? obstacles[activity.cause] : undefined;
  if (obstacle !== undefined) return as('waiting', 'dusk', obstacle);
  const hasWorkers = hasWorkersOf(job, view, seen);
  if (hasWorkers !== true && isUnconfirmed(job, view))
    return view.phase.kind === 'starting'
      ? as('loading', 'mute')
      : as('unknown', 'mute', 'no donor is online to report its progress');
  return (hasWorkers ?? state === 'running') ? as('running', 'tide') : as('queued', 'mute');
}

/** Donors may have finished the job while this page was closed, and left since. */
function isUnconfirmed({ manifest }: JobSummary, view: Viewpoint): boolean {
  const others = view.group?.members.slice(1) ?? [];
  return (
    manifest.createdAt + view.clockAheadMs < view.unconfirmedBefore &&
    !view.groups?.value.neighbours.length &&
    others.every(({ identity }) => identity !== manifest.submitter)
  );
}

/** Whether a donor holds a part right now; null if unknown. */
function hasWorkersOf(
  job: JobSummary,
  view: Viewpoint,
  { handle, isIdle }: Observations,
): boolean | null {
  // Only the offers of this tab's own group are known, and not whose parts a busy peer holds.
  const hasNobody = (what: 'workersAllowed' | 'claimed') =>
    view.groups?.value.neighbours.length === 0 &&
    joinedMembers(view)?.every(({ offer }) => offer?.sandbox[what] === 0) === true;
  const isStalled = isWaitingFor(job, 'no-donor', 'no-idle-donor', 'no-server', 'unclaimed');
  if (isIdle || hasNobody('workersAllowed')) return false;
  if (job.isAdvancing) return true;
  if (isStalled && hasNobody('claimed')) return false;
  if (handle !== undefined && handle.progress.running > 0) return true;
  return isStalled || hasNobody('claimed') ? false : null;
}
