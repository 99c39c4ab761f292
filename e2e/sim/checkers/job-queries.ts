// Whom the checkers ask about a job, and how.
import type { JobId, PeerId } from '../../../web/lib/ids.ts';
import { ledgerContract, type JobSummary } from '../../../web/protocol/contracts/ledger.ts';
import type { SimJob } from '../scenario/sim-job.ts';
import { networkName, type CheckedWorld, type TabProcess } from '../world/checked-world.ts';

export const hasEnded = ({ state }: JobSummary) =>
  state === 'done' || state === 'failed' || state === 'cancelled';

export async function fetchJobSummaries(
  { kernel }: TabProcess,
  job?: JobId,
): Promise<readonly JobSummary[]> {
  const reply = await kernel.bus.ask(ledgerContract.listJobs, { job });
  return reply.ok ? reply.value.body.jobs : [];
}

export const fetchJobSummary = async (process: TabProcess, job: JobId) =>
  (await fetchJobSummaries(process, job))[0];

/** Undefined if it is closed, in another thread, or has been replaced by another user. */
export function submitterOf(world: CheckedWorld, { origin }: SimJob): TabProcess | undefined {
  const process = origin && world.tabAt(origin.tab)?.process;
  return process?.kernel.self.identity === origin?.identity ? process : undefined;
}

/** In all threads. A job submitted before its tab was placed has moved to the only group. */
export const homeMembersOf = ({ directory }: CheckedWorld, { origin }: SimJob): PeerId[] =>
  directory.groups === 1
    ? directory.placed().map(({ peer }) => peer)
    : directory.membersOf(networkName, origin!.home);
