// Allocates members to a job. This is advice: a member that was not chosen does not claim ahead,
// and the locks decide in any case. Pure.
import type { PeerId } from '../../../../lib/ids.ts';
import type { MemberLoad } from '../load/group-load.ts';

/**
 * Chooses the fewest members that have a worker for each part: first those chosen before, then
 * those with the most spare workers. Members without workers are never chosen.
 */
export function allocateMembers(
  members: readonly MemberLoad[],
  parts: number,
  before: ReadonlySet<PeerId>,
): Set<PeerId> {
  const candidates = members
    .filter(({ workers }) => workers > 0)
    .toSorted(
      (a, b) =>
        Number(before.has(b.peer)) - Number(before.has(a.peer)) ||
        b.workers - b.claimed - (a.workers - a.claimed) ||
        b.memoryMiB - a.memoryMiB ||
        (a.peer < b.peer ? -1 : 1),
    );
  const chosen = new Set<PeerId>();
  let workers = 0;
  for (const member of candidates) {
    if (workers >= parts) break;
    chosen.add(member.peer);
    workers += member.workers;
  }
  return chosen;
}
