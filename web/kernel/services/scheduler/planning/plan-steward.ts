// Decides what a job's steward does next (rules 7 and 8). Every member plans for every job, and
// waits its turn. Pure.
import { assert } from '../../../../lib/assert.ts';
import {
  countItems,
  intersect,
  overlap,
  subtract,
  union,
} from '../../../../lib/collections/range-list.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { stewardDelayMs } from '../../../../protocol/limits.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import { isVoted, type InputBatch } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { liveParts, type GroupLoad, type JobLoad } from '../load/group-load.ts';
import { rangesOf } from '../spans.ts';
import { propagationMs } from '../timing.ts';
import { allocateMembers } from './allocation.ts';
import { planAppends } from './append-plan.ts';
import { planCopies, type LeadingRun } from './copies.ts';
import { findLaggard } from './laggard.ts';
import { itemsPerCommit, partMsOf } from './part-sizing.ts';

export interface StewardState {
  readonly summary: JobSummary;
  /** The batches of input that hold the undecided items. */
  readonly batches: readonly InputBatch[];
  /** Whether the job is being submitted in this tab, which then waits for nobody. */
  readonly isSubmitting: boolean;
  /** How long this tab has known the job. */
  readonly knownMs: number;
  /** How long its plans have ended in a wait for rank or offers. */
  readonly waitedMs: number;
  readonly allocated: ReadonlySet<PeerId>;
  readonly declined: ReadonlySet<PeerId>;
}

export interface Append {
  readonly kind: 'append';
  readonly round: number;
  readonly range: Range;
  readonly reason:
    | 'unqueued'
    | 'failed'
    | 'lost'
    | 'unclaimed'
    | 'overdue'
    | 'behind'
    | LeadingRun['reason'];
  /** The donor that has these items already. */
  readonly owner: PeerId | null;
}

export type StewardAction =
  | Append
  /** Parts are missing, but another member may be about to append or to claim them. */
  | { readonly kind: 'wait'; readonly reason: 'submitter' | 'rank' | 'offers' }
  | { readonly kind: 'allocate'; readonly peers: ReadonlySet<PeerId> };

/** 0 acts first. New members know no records yet, so the others do not wait for them. */
export const stewardRank = ({ self, members }: GroupLoad, job: JobId): number =>
  rendezvousRank(
    `steward ${job}`,
    self,
    members.flatMap(({ peer, isNew }) => (peer === self || !isNew ? [peer] : [])),
  );

export function planSteward(load: GroupLoad, state: StewardState): StewardAction[] {
  const appends = missingParts(load, state);
  if (state.isSubmitting) return appends;
  const { summary, allocated, declined } = state;
  const rank = stewardRank(load, summary.id);
  const wait = appends.length > 0 ? waitOf(load, state, rank, appends) : undefined;
  const actions = wait === undefined ? appends : [wait];
  if (rank > 0) return actions;
  const parts = liveParts(load.job(summary.id)).length + appends.length;
  const willing = load.members.filter(({ peer }) => !declined.has(peer));
  return [{ kind: 'allocate', peers: allocateMembers(willing, parts, allocated) }, ...actions];
}

function missingParts(load: GroupLoad, { summary, batches }: StewardState): Append[] {
  const job = load.job(summary.id);
  const live = liveParts(job);
  const { copied } = planCopies(load, summary);
  const queued = subtract(
    union(rangesOf(live)),
    copied.flatMap(({ ranges }) => ranges),
  );
  const parts = planAppends({
    batches,
    undecided: job.undecided,
    queued,
    waiting: live.filter(({ state }) => state === 'waiting').length,
    workers: load.workers,
    rttMs: load.rttMs,
    recent: job.times.recent,
    unmeasuredItems: isVoted(summary.manifest) ? 1 : itemsPerCommit(load, live),
    partItemsMin: job.partItemsMin,
    partMs: partMsOf(summary, load.workers),
  });
  const ranges = rangesOf(parts);
  assert(
    countItems(ranges) ===
      countItems(subtract(intersect(union(ranges), rangesOf(job.undecided)), queued)),
    'a steward appends only undecided items that need a part, each once',
  );
  const appends = parts.map(({ range, round, hasFailed }): Append => ({
    kind: 'append',
    round,
    range,
    ...(causeOf(range, job, copied) ?? { reason: hasFailed ? 'failed' : 'unqueued', owner: null }),
  }));
  const laggard = findLaggard(load, job);
  if (laggard === undefined || ranges.some((range) => overlap(range, laggard.range)))
    return appends;
  return [{ kind: 'append', reason: 'behind', ...laggard }, ...appends];
}

/** Why items that have a part get another. */
function causeOf(
  [item]: Range,
  { parts }: JobLoad,
  copied: readonly LeadingRun[],
): Pick<Append, 'reason' | 'owner'> | undefined {
  const contains = ([first, end]: Range) => first <= item && item < end;
  const run = copied.find(({ ranges }) => ranges.some(contains));
  if (run !== undefined) return { reason: run.reason, owner: run.owner };
  const part = parts.findLast(({ range }) => contains(range));
  if (part === undefined) return undefined;
  const { status, owner } = part;
  return { reason: status === 'lost' ? 'lost' : owner === null ? 'unclaimed' : 'overdue', owner };
}

function waitOf(
  load: GroupLoad,
  { summary, knownMs, waitedMs }: StewardState,
  rank: number,
  appends: readonly Append[],
): StewardAction | undefined {
  const job = load.job(summary.id);
  // The summary lags behind the results.
  const hasBegun = summary.committed > 0 || job.times.recent.length + liveParts(job).length > 0;
  // Otherwise one late message from the submitter would cause everything to be queued twice.
  const isSubmitterHere = load.members.some(
    ({ identity }) => identity === summary.manifest.submitter,
  );
  if (!hasBegun && isSubmitterHere && knownMs < stewardDelayMs)
    return { kind: 'wait', reason: 'submitter' };
  // By then the others know of the idle worker too, and leave the copy to it.
  const offersMs = appends.some(({ reason }) => reason === 'slow') ? propagationMs : 0;
  if (waitedMs >= offersMs + rank * stewardDelayMs) return undefined;
  return { kind: 'wait', reason: rank > 0 ? 'rank' : 'offers' };
}
