// The state and helpers that the components of the shards service share.
import type { GroupCaller } from '../../../platform/requests/group-caller.ts';
import type { JobId, PeerId } from '../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import type { GroupsView } from '../../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { shardsContract } from '../../../protocol/contracts/shards.ts';
import type { ServiceContext } from '../../../platform/service.ts';

export interface ShardsContext {
  readonly context: ServiceContext<typeof shardsContract>;
  readonly caller: GroupCaller;
  /** Only jobs that can be sharded. */
  jobs: ReadonlyMap<JobId, JobSummary>;
  members: readonly Member[];
  view: Pick<GroupsView, 'answersFor' | 'neighbours'>;
}

/** Long enough for a dial and a few writes. */
export const remoteTimeoutMs = 12_000;

export const isRunning = ({ state }: JobSummary): boolean =>
  state === 'queued' || state === 'running';

/** Whether this tab's limits on traffic let it serve the job. They never stop the user's own. */
export const mayServe = ({ context }: ShardsContext, { manifest }: JobSummary): boolean =>
  !context.traffic.isExhausted || manifest.submitter === context.self.identity;

/** The coordinator of a job. @throws FaultError */
export async function leaderOf({ context }: ShardsContext, job: JobId): Promise<PeerId> {
  return unwrap(await context.ask(ledgerContract.getCoordinator, { job })).body.peer;
}

/** For periodic work: after a fault the next tick tries again. */
export function retryLater({ context }: ShardsContext, work: Promise<unknown>): Promise<unknown> {
  return work.catch((error: unknown) => {
    if (!(error instanceof FaultError))
      context.platform.report('bug', 'shards: a periodic task threw', error);
  });
}
