// Divides a group's cores among submitters. Fair queueing acts only when a part is claimed, which is
// not enough against parts that run for hours. Pure.
import { hash53 } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { IdentityId, PeerId, RecordId } from '../../../../lib/ids.ts';
import { hasCheckpoints } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { hasUndecidedItems } from '../job-predicates.ts';
import type { GroupLoad } from '../load/group-load.ts';
import { patienceMs } from '../timing.ts';
import type { DonorJob, DonorState, OwnPart } from './donor-state.ts';

export interface HeldPart {
  readonly record: RecordId;
  /** Whether stopping it loses little. */
  readonly hasCheckpoints: boolean;
  readonly ageMs: number;
  readonly range: Range;
}

export interface SubmitterDemand {
  readonly submitter: IdentityId;
  /** The claimed parts. */
  readonly held: readonly HeldPart[];
  /** How many parts are unclaimed. */
  readonly waiting: number;
}

interface Shares {
  /** The submitters whose long runs hold their whole share, so that they get no further core. */
  readonly saturated: ReadonlySet<IdentityId>;
  /** This tab's runs that must make room for a submitter who has waited. */
  readonly yielding: ReadonlySet<RecordId>;
  /** While jobs compete, a part claimed ahead for one of these cores would only be stuck. */
  readonly blockedCores: number;
}

export function planShares(load: GroupLoad, donor: DonorState): Shares {
  const [saturated, yielding] = [new Set<IdentityId>(), new Set<RecordId>()];
  const jobs = competingJobs(donor);
  const submitters = [...new Set(jobs.map(submitterOf))];
  const longRuns = donor.parts.filter(
    ({ phase, ranMs }) => phase === 'running' && ranMs >= patienceMs,
  );
  const blockedCores = jobs.length > 1 ? longRuns.length : 0;
  if (submitters.length < 2) return { saturated, yielding, blockedCores };
  const longRunners = new Set([
    ...longRuns.map(({ job }) => job.manifest.submitter),
    ...jobs.filter(({ hasLongRuns }) => hasLongRuns).map(submitterOf),
  ]);
  const demands = longRunners.size > 0 ? submitters.map((one) => demandOf(one, jobs, load)) : [];
  for (const { submitter, held } of demands.filter((one) => longRunners.has(one.submitter))) {
    const share = coreShareOf(submitter, demands, load.workers);
    // With more submitters than cores, they take turns instead.
    if (share > 0 && share < load.workers && held.length >= share) saturated.add(submitter);
    const rivals = jobs.filter((job) => submitterOf(job) !== submitter);
    const waitingMs = Math.max(...rivals.map(({ summary }) => load.job(summary.id).waitingMs));
    if (waitingMs < patienceMs) continue;
    // Members measure ages a little differently, so all runs from before the wait count as equal.
    const aged = held.map((part) => ({ ...part, ageMs: Math.min(part.ageMs, waitingMs) }));
    const surplus = partsBeyondShare(aged, share);
    for (const part of longRuns)
      if (surplus.includes(part.record) && !isProtected(part)) yielding.add(part.record);
  }
  return { saturated, yielding, blockedCores };
}

/**
 * How many of the job's turns hold. Fair queueing could not weigh a submitter who began to wait
 * later, so older turns hold only within the job's share. Otherwise the first to submit would keep
 * every core for a whole turn.
 */
export function validTurns(load: GroupLoad, donor: DonorState, job: DonorJob): number {
  if (job.turnsMs.length === 0) return 0;
  const submitter = submitterOf(job);
  const jobs = competingJobs(donor);
  const waitsMs = rivalWaitsMs(load, donor, job);
  const weighed = job.turnsMs.filter((ageMs) => ageMs <= Math.min(...waitsMs)).length;
  if (weighed === job.turnsMs.length) return weighed;
  const demands = [...new Set(jobs.map(submitterOf))].map((one) => demandOf(one, jobs, load));
  const share = Math.max(1, coreShareOf(submitter, demands, load.workers));
  const { held } = demandOf(submitter, jobs, load);
  // Every member ranks the donors alike, so they need not agree on who keeps a turn.
  const lotOf = (peer: PeerId) => hash53(`${peer} ${submitter}`);
  const keptElsewhere = load.members
    .filter(({ peer }) => lotOf(peer) < lotOf(load.self))
    .map(({ peer, workers }) =>
      Math.min(workers, held.filter(({ owner }) => owner === peer).length),
    )
    .reduce((sum, cores) => sum + cores, 0);
  return Math.max(weighed, Math.min(job.turnsMs.length, share - keptElsewhere));
}

/** For how long each job of another submitter has had unclaimed parts, if it has any. */
export const rivalWaitsMs = (load: GroupLoad, donor: DonorState, job: DonorJob): number[] =>
  competingJobs(donor)
    .filter((rival) => submitterOf(rival) !== submitterOf(job))
    .map(({ summary }) => load.job(summary.id))
    .filter(({ parts }) => parts.some(({ state }) => state === 'waiting'))
    .map(({ waitingMs }) => waitingMs);

const competingJobs = ({ jobs }: DonorState) =>
  jobs.filter(
    ({ summary, refusal }) =>
      hasUndecidedItems(summary) && refusal?.kind !== 'excluded' && refusal?.kind !== 'unable',
  );

const submitterOf = ({ summary }: DonorJob) => summary.manifest.submitter;

/** Stopping it again could keep it from ever finishing. */
const isProtected = ({ job, wasPreempted }: OwnPart) =>
  wasPreempted && !hasCheckpoints(job.manifest);

function demandOf(submitter: IdentityId, jobs: readonly DonorJob[], load: GroupLoad) {
  const parts = jobs
    .filter((job) => submitterOf(job) === submitter)
    .flatMap(({ summary: { id, manifest } }) =>
      load.job(id).parts.map((part) => ({ ...part, hasCheckpoints: hasCheckpoints(manifest) })),
    );
  return {
    submitter,
    held: parts.filter(({ state, run }) => state === 'claimed' && run !== 'paused'),
    waiting: parts.filter(({ state }) => state === 'waiting').length,
  };
}

/** An equal share of `cores`, and whatever the others have no parts for. */
export function coreShareOf(
  submitter: IdentityId,
  demands: readonly SubmitterDemand[],
  cores: number,
): number {
  const others = demands
    .filter((demand) => demand.submitter !== submitter)
    .map(({ held, waiting }) => held.length + waiting)
    .toSorted((a, b) => a - b);
  // Max-min fairness: the smallest demands are met first, and the rest is split again.
  let left = cores;
  for (const [served, parts] of others.entries()) {
    const equalShare = Math.floor(left / (others.length - served + 1));
    left -= Math.min(parts, left, Math.max(1, equalShare));
  }
  return left;
}

/**
 * The parts that exceed `share`: those with checkpoints first, then the youngest. Every member finds
 * the same ones, so they need not agree on who yields.
 */
export const partsBeyondShare = (held: readonly HeldPart[], share: number): RecordId[] =>
  held
    .toSorted(
      (a, b) =>
        Number(a.hasCheckpoints) - Number(b.hasCheckpoints) ||
        b.ageMs - a.ageMs ||
        a.range[0] - b.range[0] ||
        (a.record < b.record ? -1 : 1),
    )
    .slice(share)
    .map(({ record }) => record);
