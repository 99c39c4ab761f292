// Which parts a donor requests: one to run on each core, and one ahead. Pure.
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import { staysWarm } from '../../../../protocol/jobs/runtimes.ts';
import { favoursFastDonors, mayHaveWork } from '../job-predicates.ts';
import { otherMembers, type GroupLoad } from '../load/group-load.ts';
import { headStartMsMax, propagationMs } from '../timing.ts';
import { validTurns } from './core-shares.ts';
import {
  busyMsOf,
  needsCore,
  type DonorAction,
  type DonorJob,
  type DonorState,
} from './donor-state.ts';
import { handoffMs } from './shedding.ts';

const claimsInFlightMax = 4;
const headStartShareOfItem = 0.2;
/** Head starts are rounded down to a twentieth, so that equal donors and quick items have none. */
const headStartSteps = 20;

/** With more parts than this waiting for their commit, no further ones are claimed. */
export const commitsMax = (workers: number) => 2 * workers + 4;

/** `saturated`: the submitters that get no further core. */
export function planClaims(
  load: GroupLoad,
  donor: DonorState,
  partsMax: number,
  saturated: ReadonlySet<IdentityId>,
): DonorAction[] {
  const { workers, parts, claimsInFlight } = donor;
  const committing = parts.filter(({ phase }) => phase === 'committing').length;
  const held = parts.length - committing + claimsInFlight.length;
  const length = Math.min(partsMax - held, claimsInFlightMax - claimsInFlight.length);
  if (!donor.mayClaim || committing > commitsMax(workers) || length <= 0) return [];
  const skips: DonorAction[] = [];
  const wanted: DonorJob[] = [];
  for (const job of donor.jobs) {
    const { id, manifest } = job.summary;
    if (job.refusal !== undefined || !mayHaveWork(job.summary, load.waiting > 0)) continue;
    if (saturated.has(manifest.submitter))
      skips.push({ kind: 'skip', job: id, reason: 'at-share' });
    else if (!job.isAllocated && held >= workers)
      skips.push({ kind: 'skip', job: id, reason: 'unallocated' });
    else wanted.push(job);
  }
  // Behind long runs a part would only be shed again.
  const isBlocked = busyMsOf(donor) >= handoffMs;
  // A long part that is claimed ahead could take the core while another job's part fetches its code.
  const mayGoAhead = (job: DonorJob) => job.isAllocated && !(job.hasLongRuns && wanted.length > 1);
  const unfed = unfedTurns(load, donor, wanted);
  const claims = Array.from({ length }, (_, n): DonorAction[] => {
    const isAhead = held + n >= workers;
    const jobs = isAhead ? wanted.filter(mayGoAhead) : wanted;
    const delayMsOf = (job: DonorJob) =>
      Math.max(isAhead && isBlocked ? propagationMs : 0, headStartMs(load, job, isAhead));
    const delaysMs = new Map(jobs.map((job) => [job.summary.id, delayMsOf(job)]));
    const reason = isAhead ? 'ahead' : 'free-worker';
    // A free core would have to start another interpreter, which is for fair queueing to decide.
    const continues = unfed.find(({ isIdle }) => isAhead || isIdle);
    if (continues !== undefined) unfed.splice(unfed.indexOf(continues), 1);
    const job = continues !== undefined && delaysMs.has(continues.job) ? continues.job : undefined;
    return jobs.length > 0 ? [{ kind: 'claim', reason, delaysMs, continues: job }] : [];
  });
  return [...skips, ...claims.flat()];
}

/** Each turn needs a part to run and one ahead. `isIdle`: it has neither. */
function unfedTurns(
  load: GroupLoad,
  donor: DonorState,
  jobs: readonly DonorJob[],
): { readonly job: JobId; readonly isIdle: boolean }[] {
  const { parts, claimsInFlight } = donor;
  return jobs.flatMap((job) => {
    const { id } = job.summary;
    const turns = validTurns(load, donor, job);
    const held =
      parts.filter((part) => part.job.id === id && needsCore(part)).length +
      claimsInFlight.filter((continued) => continued === id).length;
    return Array.from({ length: 2 * turns - held }, (_, n) => ({
      job: id,
      isIdle: held + n < turns,
    }));
  });
}

/**
 * The head start of faster idle donors on a newly free part, as in delay scheduling (Zaharia et al.
 * 2010). Parts usually wait for longer than that, so it affects only last parts and copies.
 */
function headStartMs(load: GroupLoad, { summary }: DonorJob, isAhead: boolean): number {
  if (!favoursFastDonors(summary)) return 0;
  const { times } = load.job(summary.id);
  // An idle member without a result may be unable to run the job.
  const rivals = otherMembers(load).filter(
    ({ peer, idle }) => idle > 0 && times.measuredMs(peer) !== undefined,
  );
  // Their interpreters are running already.
  if (rivals.length > 0 && staysWarm(summary.manifest) && times.measuredMs(load.self) === undefined)
    return propagationMs;
  const fastestMs = Math.min(...rivals.map(({ peer }) => times.of(peer)));
  const ownMs = isAhead ? Infinity : times.of(load.self);
  if (ownMs <= fastestMs) return 0;
  const longestMs = Math.min(headStartMsMax, headStartShareOfItem * times.medianMs);
  const stepMs = headStartMsMax / headStartSteps;
  return stepMs * Math.floor((longestMs * (1 - fastestMs / ownMs)) / stepMs);
}
