// The queue service: the ordered queue of parts (rules 2 to 5, 7, 8). This file wires together the
// holder, the claimant, the appender and the sweeper, and publishes the backlog.
import { hexOf } from '../../../lib/bytes/bytes.ts';
import {
  isHex64,
  identityId,
  storeId,
  type IdentityId,
  type JobId,
  type RecordId,
  type StoreId,
} from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { partsPerSubmitterMax } from '../../../protocol/limits.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { hasCheckpoints } from '../../../protocol/jobs/job-manifest.ts';
import { medianRttMs } from '../../../protocol/median-rtt.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { Service, ServiceFactory } from '../../../platform/service.ts';
import { RecordAppender } from './records/appender.ts';
import { RecordIndex, type QueuedRecord } from './records/record-index.ts';
import { CheckpointStore } from './checkpoints/checkpoint-store.ts';
import { Claimant } from './claims/claimant.ts';
import { RunAnnouncer } from './claims/run-announcer.ts';
import { RunTable } from './claims/run-table.ts';
import { ForgeryLog } from './records/forgery-log.ts';
import { QueueMembers } from './queue-members.ts';
import { queueHandlers } from './handlers.ts';
import { HintBatcher } from './claims/hint-batcher.ts';
import { RecordHolder } from './claims/holder.ts';
import { JobSummaryCache } from './job-cache.ts';
import type { QueueDeps } from './queue-deps.ts';
import { RecordSweeper } from './record-sweeper.ts';
import { RecordSync } from './record-sync.ts';

const sweepEveryMs = 5_000;
const changedDelayMs = 20;

export const queueService: ServiceFactory<typeof queueContract> = (
  context,
): Service<typeof queueContract> => {
  const { scope } = context;
  const { clock, random, storage, profileRole } = context.platform;
  const jobs = new JobSummaryCache(context);
  const records = new RecordIndex();
  const isLeaderTab = profileRole !== 'second';
  const ownStore = isLeaderTab ? storage.store : storeId(hexOf(random.bytes(16)));
  const group = new QueueMembers(
    context.self.peer,
    context.self.identity,
    ownStore,
    isLeaderTab && storage.durable,
  );
  /**
   * How many more parts the job's submitter may queue here. While the job is unknown only the
   * sender is charged; within a minute the job arrives or its records are dropped.
   */
  const quotaLeft = (job: JobId): number => {
    const submitter = jobs.get(job)?.manifest.submitter;
    if (submitter === undefined) return partsPerSubmitterMax;
    let queued = 0;
    for (const each of records.jobs())
      if (jobs.get(each)?.manifest.submitter === submitter) queued += records.ofJob(each).length;
    return partsPerSubmitterMax - queued;
  };
  const holder = new RecordHolder(
    context.platform,
    records,
    group,
    (job) => jobs.get(job)?.items,
    quotaLeft,
    (job) => jobs.get(job)?.manifest.transient === true,
  );
  const hints = new HintBatcher(clock, (message) => {
    for (const { peer, status } of group.others())
      if (status === 'alive') context.tell(queueContract.hintClaims, message, peer);
  });
  const remove = (ids: readonly RecordId[], ended: boolean) => {
    void holder.remove(ids, ended);
    changed();
  };
  const forgeries = new ForgeryLog();
  const forgeriesTimer = new Timer(scope, () =>
    context.publish('forgeries', { forgeries: forgeries.list() }),
  );
  const reportForgery = (
    what: 'slice' | 'label',
    identity: IdentityId,
    store: StoreId | null,
    record: RecordId,
  ) => {
    if (forgeries.record(what, identity, store, record))
      context.platform.report(
        'warning',
        `Received a forged ${what} of a part from ${identity.slice(0, 8)}.`,
        { record, store },
      );
    forgeriesTimer.start(changedDelayMs);
  };
  const runs = new RunTable(clock, records, group);
  const announcer = new RunAnnouncer(context, group);
  const claimant = new Claimant(context, records, runs, group, hints, {
    lost: (ids) => context.publish('lost', { records: [...ids] }),
    // If this tab holds the record, it has ended. If not, its sender may have named the wrong
    // holders, so it may be accepted again.
    vanished: (id) => {
      const entry = records.get(id);
      if (entry !== undefined) remove([id], holder.holds(entry));
    },
    forged: (id, store) => {
      const identity = group.identityOf(store);
      if (identity !== undefined) reportForgery('slice', identity, store, id);
    },
    lied: ({ id, charged }, body) => {
      if (isHex64(charged)) reportForgery('label', identityId(charged), null, id);
      const { v: _version, salt: _salt, ...record } = body;
      void holder.correct(id, record).then(changed);
    },
  });
  const appender = new RecordAppender(context, group, (entries) => {
    for (const entry of entries) if (!records.hasEnded(entry.id)) records.add(entry);
    appended();
  });

  const ownerOf = (entry: QueuedRecord) =>
    (holder.holds(entry) ? holder.ownerOf(entry.id) : null) ?? claimant.ownerOf(entry.id);
  const checkpoints = new CheckpointStore(context, group, {
    wants: (job) => {
      const summary = jobs.get(job);
      return summary !== undefined && !hasEnded(summary) && hasCheckpoints(summary.manifest);
    },
    isCheckedByIntervals: (job) => jobs.get(job)?.manifest.redundancy === 'intervals',
    owns: (peer, job, item) =>
      runs.of(peer).some((run) => run.job === job && run.range[0] <= item && item < run.range[1]) ||
      records
        .ofJob(job)
        .some(
          (entry) =>
            entry.record.range[0] <= item &&
            item < entry.record.range[1] &&
            ownerOf(entry) === peer,
        ),
    roundOf: async (job, item) => {
      const reply = await context.ask(ledgerContract.listUndecided, {
        job,
        from: item,
        end: item + 1,
        max: 1,
      });
      if (!reply.ok) return undefined;
      const [open] = reply.value.body.undecided;
      return open !== undefined && open.range[0] <= item && item < open.range[1]
        ? open.round
        : null;
    },
  });

  let ready: Promise<void> = Promise.resolve();
  const backlogTimer = new Timer(scope, publishBacklog);

  const whenLoaded = () => ready;
  const deps: QueueDeps = {
    context,
    records,
    jobs,
    group,
    holder,
    claimant,
    runs,
    announcer,
    appender,
    hints,
    checkpoints,
    whenLoaded,
    changed,
    appended,
    remove,
  };
  const sync = new RecordSync(context, group, holder, appender, (added) => {
    runs.onForwarded(added);
    changed();
  });
  const sweeper = new RecordSweeper(deps, sync);

  function changed(): void {
    backlogTimer.start(changedDelayMs);
  }

  /** With other claimants there are other holders, who refuse a claim that overtakes its part. */
  function appended(): void {
    const lagMs = group.claimants().length > 1 ? medianRttMs(group.others()) : 0;
    backlogTimer.startWithin(Math.min(lagMs, changedDelayMs));
  }

  function publishBacklog(): void {
    claimant.onQueueChanged();
    const open = records.jobs().filter((id) => {
      const summary = jobs.get(id);
      return summary === undefined || (!hasEnded(summary) && summary.state !== 'paused');
    });
    const backlog = { waiting: claimant.waiting(open) };
    context.publish('changed', backlog);
    context.tell(groupsContract.setBacklog, backlog, context.self.peer);
  }

  return {
    contract: queueContract,
    handlers: queueHandlers(deps),
    start: async () => {
      ready = holder.load().then(() => checkpoints.load());
      claimant.start();
      context.watch(membershipContract, 'view', (view) => {
        const arrived = group.update(view);
        claimant.onStoresBack(arrived);
        runs.expire();
        if (arrived.size > 0) announcer.repeat();
        sync.onView(ready);
        changed();
      });
      context.watch(ledgerContract, 'jobs', (publication) =>
        jobs.replace(publication.jobs, (job) => sweeper.dropJob(job)),
      );
      context.watch(ledgerContract, 'decided', (decided) => sweeper.onDecided(decided));
      scope.every(sweepEveryMs, () => void sweeper.sweep());
      await ready;
      changed();
    },
  };
};
