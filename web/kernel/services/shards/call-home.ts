// Sends a request to the group that acts as a job's home.
import { whileResponsive } from '../../call-watchdog.ts';
import type { GroupId, JobId, PeerId } from '../../../lib/ids.ts';
import { failure, type Outcome } from '../../../lib/outcome.ts';
import type { ShardsContext } from './shards-context.ts';

/** `homes`: the home, then its standbys, which refuse until one has taken over. */
export async function callHome<T>(
  { caller, context, jobs }: ShardsContext,
  job: JobId,
  homes: readonly GroupId[],
  request: (peer: PeerId) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const summary = jobs.get(job);
  if (summary !== undefined && !summary.away) return request(context.self.peer);
  let first: Outcome<T> | undefined;
  // A standby that took over in a partition does not name the original home, to which it yields
  // afterwards.
  for (const group of new Set([
    ...homes,
    ...(summary ? [summary.home, summary.manifest.home] : []),
  ])) {
    const outcome = await caller.call(group, (peer) =>
      whileResponsive(context, context.platform.clock, peer, request(peer)),
    );
    if (outcome.ok) return outcome;
    first ??= outcome;
  }
  return first ?? failure('unreachable', "The job's home group is unknown.");
}
