// Decides what a donor does next with its parts and workers. The rules apply in order, and a part
// that one rule has dealt with is left alone by the later ones. Pure.
import { assert } from '../../../../lib/assert.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { mayMigrate } from '../job-predicates.ts';
import { otherMembers, type GroupLoad } from '../load/group-load.ts';
import { patienceMs, retryMsMax } from '../timing.ts';
import { planClaims } from './claims.ts';
import { planShares, rivalWaitsMs } from './core-shares.ts';
import {
  isUnstarted,
  needsCore,
  type DonorAction,
  type DonorState,
  type OwnPart,
} from './donor-state.ts';
import { planShedding } from './shedding.ts';

type Stop = Extract<DonorAction, { kind: 'stop' }>;

/** A move costs uploads and a pause, and must not be undone by noise in the item times. */
const moveSpeedupMin = 2;

export function planDonor(load: GroupLoad, donor: DonorState): DonorAction[] {
  const shares = planShares(load, donor);
  const partsMax = 2 * donor.workers - shares.blockedCores;
  const rules: readonly ((state: DonorState) => DonorAction[])[] = [
    stopUnwanted,
    ({ parts }) =>
      stop(
        parts.filter((part) => needsCore(part) && shares.yielding.has(part.record)),
        'preempted',
      ),
    returnBeyondMemory,
    (state) => returnBeyondTurns(load, state),
    (state) => returnBeyond(partsMax, state.parts.filter(needsCore), 'surplus'),
    (state) => planShedding(load, state),
    (state) => planMove(load, state),
    (state) => planClaims(load, state, partsMax, shares.saturated),
  ];
  const actions: DonorAction[] = [];
  for (const rule of rules) actions.push(...rule(afterStops(donor, actions)));
  assertSafe(donor, actions);
  return actions;
}

const stop = (parts: readonly OwnPart[], reason: Stop['reason']): Stop[] =>
  parts.map(({ record }) => ({ kind: 'stop', record, reason }));

function afterStops(donor: DonorState, actions: readonly DonorAction[]): DonorState {
  const stopped = new Set(actions.flatMap((one) => (one.kind === 'stop' ? [one.record] : [])));
  const after = (part: OwnPart): OwnPart =>
    stopped.has(part.record) ? { ...part, phase: 'stopping' } : part;
  return stopped.size === 0 ? donor : { ...donor, parts: donor.parts.map(after) };
}

/** When the owner needs the machine, the executor pauses or stops the runs by itself. */
function stopUnwanted({ parts, jobs }: DonorState): Stop[] {
  return parts.flatMap((part) => {
    if (!needsCore(part) && part.phase !== 'paused') return [];
    const job = jobs.find(({ summary }) => summary.id === part.job.id);
    if (job === undefined) return stop([part], 'obsolete');
    return job.refusal?.kind === 'excluded' ? stop([part], 'disallowed') : [];
  });
}

/** They would wait for memory here, while another donor might have it. */
const returnBeyondMemory = ({ parts, jobs }: DonorState): Stop[] =>
  jobs
    .filter(({ partsMax }) => partsMax < Infinity)
    .flatMap(({ summary, partsMax }) => {
      const needsMemory = (part: OwnPart) =>
        part.job.id === summary.id && (needsCore(part) || part.phase === 'paused');
      return returnBeyond(partsMax, parts.filter(needsMemory), 'memory');
    });

/** The part ahead of a revoked turn would keep its core from the submitters who are waiting. */
const returnBeyondTurns = (load: GroupLoad, donor: DonorState): Stop[] =>
  donor.jobs
    .filter((job) => job.hasRevokedTurn && rivalWaitsMs(load, donor, job).length > 0)
    .flatMap(({ summary, turnsMs }) => {
      const isAhead = (part: OwnPart) =>
        part.job.id === summary.id && part.continuesTurn && isUnstarted(part);
      return returnBeyond(turnsMs.length, donor.parts.filter(isAhead), 'surplus');
    });

/** Leaves `count` of the parts, if enough are unstarted. The latest go first. */
const returnBeyond = (count: number, parts: readonly OwnPart[], reason: Stop['reason']): Stop[] =>
  parts.length > count ? stop(parts.filter(isUnstarted).slice(count - parts.length), reason) : [];

/** An item with a state moves to a much faster donor, where others would be copied. */
function planMove(load: GroupLoad, { parts, sinceMoveMs }: DonorState): DonorAction[] {
  const [oldest] = parts
    .filter(({ phase, ranMs }) => phase === 'running' && ranMs >= patienceMs / 2)
    .filter(({ job }) => mayMigrate(job))
    .toSorted((a, b) => b.ranMs - a.ranMs);
  if (oldest === undefined || sinceMoveMs < retryMsMax) return [];
  const { times } = load.job(oldest.job.id);
  // An item that is merely long stays with a donor that was quick with the others.
  const ownMs = times.measuredMs(load.self) ?? oldest.ranMs / (oldest.finished + 1);
  const itemMsOf = (peer: PeerId) => times.measuredMs(peer) ?? Infinity;
  const targets = otherMembers(load)
    .filter(({ peer, idle }) => idle > 0 && itemMsOf(peer) * moveSpeedupMin <= ownMs)
    .map(({ peer }) => peer)
    .toSorted((a, b) => itemMsOf(a) - itemMsOf(b));
  return targets.length > 0 ? [{ kind: 'move', record: oldest.record, targets }] : [];
}

function assertSafe({ parts, workers }: DonorState, actions: readonly DonorAction[]): void {
  const stops = actions.filter((action) => action.kind === 'stop');
  assert(new Set(stops.map(({ record }) => record)).size === stops.length, 'a part stops once');
  const partOf = (record: string) => parts.find((part) => part.record === record)!;
  assert(
    stops.every(
      ({ record, reason }) =>
        isUnstarted(partOf(record)) || ['disallowed', 'obsolete', 'preempted'].includes(reason),
    ),
    'balancing never discards work that has begun',
  );
  assert(
    actions.every((one) => one.kind !== 'split' || one.keep > partOf(one.record).finished),
    'a split retains the item in progress',
  );
  const claims = actions.filter(({ kind }) => kind === 'claim').length;
  assert(
    claims === 0 || claims + parts.filter(needsCore).length <= 2 * workers,
    'a donor claims at most one part ahead for each worker',
  );
}
