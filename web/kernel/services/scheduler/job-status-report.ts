// Reports a job's status in this group: what each member reports about it, combined with the
// ledger. Any member can serve this.
import type { JobId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import { countItems, union } from '../../../lib/collections/range-list.ts';
import type { ReplyOf } from '../../../protocol/contract.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { schedulerContract, statusRunsMax } from '../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { pollTimeoutMs } from './timing.ts';

type Scheduler = typeof schedulerContract;
export type MemberJobStatus = ReplyOf<Scheduler['getMemberStatus']>;
type GroupJobStatus = ReplyOf<Scheduler['collectJobStatus']>;

/** What this tab does for the job; `excludedBy` says why it does nothing, if so. */
export async function localJobStatus(
  context: ServiceContext<Scheduler>,
  job: JobId,
  known: boolean,
  allocated: boolean | null,
  excludedBy: () => string,
): Promise<MemberJobStatus> {
  const { running } = unwrap(await context.ask(executorContract.listRuns, {})).body;
  const { claims } = unwrap(await context.ask(queueContract.listClaims, {})).body;
  const jobRuns = running.filter((run) => run.job === job);
  const runs = jobRuns
    .slice(0, statusRunsMax)
    .map(({ range, items, finished, phase, throttled }) => ({
      range,
      items,
      finished,
      phase: throttled ? 'throttled' : phase,
    }));
  // A run may have outlived its lease.
  const parts = [...claims.filter((claim) => claim.job === job), ...jobRuns];
  const claimed = new Set(parts.map(({ record }) => record)).size;
  const code = excludedBy();
  const isPaused = runs.length > 0 && runs.every(({ phase }) => phase === 'paused');
  // A part stays claimed while its results wait for storage, or its load failure is reported.
  const isExcluded =
    code === 'unloadable' ||
    isPaused ||
    (runs.length === 0 && (claimed === 0 || code === 'no-storage'));
  const isStarting = jobRuns.every(
    (run) => run.loading || ['fetching', 'waiting'].includes(run.phase),
  );
  const loading = isStarting && jobRuns.find((run) => run.loading)?.loading;
  return {
    known,
    allocated,
    claimed,
    runs,
    ...(loading && { loading }),
    excludedBy: isExcluded ? code : '',
  };
}

/**
 * Queries every member. `standing` is null for those that do not respond in time.
 * @throws FaultError 'not-found'
 */
export async function groupJobStatus(
  context: ServiceContext<Scheduler>,
  job: JobId,
  members: readonly Member[],
  localStatus: () => Promise<MemberJobStatus>,
): Promise<GroupJobStatus> {
  const replies = members.map(async ({ peer, identity }) => {
    if (peer === context.self.peer) return { peer, identity, standing: await localStatus() };
    const reply = await context.ask(
      schedulerContract.getMemberStatus,
      { job, withDecisions: true },
      { peer, timeoutMs: pollTimeoutMs },
    );
    return { peer, identity, standing: reply.ok ? reply.value.body : null };
  });
  const { jobs } = unwrap(await context.ask(ledgerContract.listJobs, { job })).body;
  const summary = jobs.find(({ id }) => id === job);
  if (summary === undefined)
    throw new FaultError('not-found', 'The job was not found in this tab.');
  const root =
    summary.sharding &&
    unwrap(await context.ask(ledgerContract.listLeases, { job, groups: [context.self.group()] }))
      .body;
  const { records } = unwrap(await context.ask(queueContract.listRecords, { job })).body;
  const count = (state: (typeof records)[number]['state']) =>
    records.filter((record) => record.state === state).length;
  const lentItems =
    root === undefined || hasEnded(summary)
      ? 0
      : root.leasedItems - countItems(union(root.leases.flatMap(({ shard }) => shard.open)));
  return {
    ...ledgerFacts(summary),
    waiting: count('waiting'),
    claimed: count('claimed'),
    lentItems,
    members: await Promise.all(replies),
  };
}

const ledgerFacts = ({ state, items, committed, failed, home }: JobSummary) => ({
  state,
  items,
  committed,
  failed,
  home,
});
