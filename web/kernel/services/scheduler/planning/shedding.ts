// Work shedding: what a busy donor gives up while other workers, remote or its own, are idle. That
// is either whole parts that it has not started, or the unstarted items of its longest part, in
// equal shares for itself and the idle workers. Pure.
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { staysWarm } from '../../../../protocol/jobs/runtimes.ts';
import { longRunMsMin } from '../../../../protocol/limits.ts';
import { isVoted } from '../../../../protocol/jobs/job-manifest.ts';
import { otherMembers, type GroupLoad } from '../load/group-load.ts';
import { meanItemMs } from '../load/item-times.ts';
import { propagationMs } from '../timing.ts';
import {
  busyMsOf,
  needsCore,
  type DonorAction,
  type DonorState,
  type OwnPart,
} from './donor-state.ts';

/**
 * What shedding takes on a fast network: the items have to be appended and claimed, and the results
 * announced. Less work than this is quicker to do.
 */
export const handoffMs = 300;
const handoffRoundTrips = 3;
const shedPartsMax = 7;
/** About what Python takes to start with its packages. */
const restartMs = 5_000;

export function planShedding(load: GroupLoad, donor: DonorState): DonorAction[] {
  const held = donor.parts.filter(needsCore);
  const others = otherMembers(load);
  const idleElsewhere = others.reduce((sum, { idle }) => sum + idle, 0);
  const idle = idleElsewhere + Math.max(0, donor.workers - held.length);
  if (load.waiting > 0 || idle === 0 || held.length === 0) return [];
  // Busy donors take turns, so that they shed no more than the idle workers need.
  const busy = others.flatMap(({ peer, claimed }) => (claimed > 0 ? [peer] : []));
  const turn = Math.max(0, rendezvousRank('shed', load.self, [load.self, ...busy]) - idle + 1);
  const wait: DonorAction = { kind: 'wait' };
  if (donor.waitedMs < (1 + turn) * handoffMs || donor.sinceShedMs < propagationMs) return [wait];
  const minMs = Math.max(handoffMs, handoffRoundTrips * load.rttMs);
  const unstarted = idleElsewhere > 0 ? partsToShed(load, donor, minMs).slice(-idleElsewhere) : [];
  const actions = unstarted.map(({ record }): DonorAction => ({
    kind: 'stop',
    record,
    reason: 'shed',
  }));
  if (actions.length === 0) actions.push(...splitLongest(load, donor, idle, minMs));
  return actions.length > 0 ? actions : [wait];
}

/** Even a short part is worth shedding if it waits behind long ones. */
function partsToShed(load: GroupLoad, donor: DonorState, minMs: number): OwnPart[] {
  const busyMs = busyMsOf(donor);
  return donor.parts.filter((part) => {
    if (part.phase !== 'queued') return false;
    // The idle donor may have voted on these items already.
    if (isVoted(part.job.manifest)) return busyMs >= longRunMsMin;
    return Math.max(part.items * itemMsOf(part, load, donor), busyMs) >= minMs;
  });
}

/** Only results for the same range are compared, so the parts of checked jobs are never split. */
function splitLongest(
  load: GroupLoad,
  donor: DonorState,
  idle: number,
  minMs: number,
): DonorAction[] {
  const [longest] = donor.parts
    .filter(({ phase, job }) => phase === 'running' && !isVoted(job.manifest))
    .map((part) => ({
      part,
      // One item is in progress.
      left: Math.max(0, part.items - part.finished - 1),
      itemMs: itemMsOf(part, load, donor),
    }))
    .toSorted((a, b) => b.left * b.itemMs - a.left * a.itemMs);
  if (longest === undefined) return [];
  const { part, left, itemMs } = longest;
  const worthwhileParts = Math.max(1, Math.floor((left * itemMs) / minMs) - 1);
  const partCount = Math.min(idle, shedPartsMax, left, worthwhileParts);
  const shed = Math.ceil((left * partCount) / (partCount + 1));
  // A split kills the interpreter, which an open job needs for its next items.
  const restarts = part.job.open && staysWarm(part.job.manifest);
  if (shed * itemMs < (restarts ? restartMs : minMs)) return [];
  return [{ kind: 'split', record: part.record, keep: part.items - shed, partCount }];
}

/** This tab's own runs of the job are the latest evidence, and a lower bound before any result. */
function itemMsOf(part: OwnPart, load: GroupLoad, { parts }: DonorState): number {
  const runs =
    part.phase === 'running' ? [part] : parts.filter(({ job }) => job.id === part.job.id);
  const observed = runs.flatMap(({ phase, ranMs, finished }) =>
    phase === 'running' ? [ranMs / Math.max(1, finished)] : [],
  );
  const latest = part.finished === 0 ? load.job(part.job.id).times.recent.slice(-1) : [];
  return Math.max(meanItemMs(latest), ...observed);
}
