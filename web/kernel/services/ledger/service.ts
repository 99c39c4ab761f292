// The ledger service: the signed events of each job, replicated to every member, and the fold that
// turns them into the job's state (rules 1, 6, 9, 10, 12). This file wires the components together:
// the store persists events, the writer creates them, anti-entropy fetches missing ones, and the
// publisher notifies the rest of the tab.
import type { EventId, JobId, PeerId } from '../../../lib/ids.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { FaultError, success, type Outcome } from '../../../lib/outcome.ts';
import { ackWaitMs, eventBytesMax, storeReadMsMax } from '../../../protocol/limits.ts';
import { abuseContract } from '../../../protocol/contracts/abuse.ts';
import { blocksContract, objectsDroppedMax } from '../../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { jobTagOf } from '../../../protocol/objects/retention-record.ts';
import { Denied } from '../../../protocol/operator/deny-list.ts';
import { Restrictions } from '../../../protocol/operator/restrictions.ts';
import type { SignedJob } from '../../../protocol/jobs/job-manifest.ts';
import type { Call, Handlers, ServiceFactory } from '../../../platform/service.ts';
import { AntiEntropy } from './sync/anti-entropy.ts';
import { chunksOf } from './sync/clock-exchange.ts';
import { LedgerStore } from './storage/ledger-store.ts';
import { ShardBundleReader } from './sharding/bundle-reader.ts';
import { LeaderElection } from './replication/leader-election.ts';
import type { EventChunk } from './events/event-table.ts';
import { JobFinder } from './replication/job-finder.ts';
import { GroupSync } from './replication/group-sync.ts';
import { LedgerMerkleTree } from './sync/merkle-tree.ts';
import { decisionHandlers } from './handlers/decisions.ts';
import { eventHandlers } from './handlers/events.ts';
import type { LedgerHandlerDeps } from './handlers/handler-deps.ts';
import { jobHandlers } from './handlers/jobs.ts';
import { voteHandlers } from './handlers/votes.ts';
import type { JobLog } from './storage/job-log.ts';
import { JobRouter } from './sharding/job-router.ts';
import { LocalShards } from './sharding/local-shards.ts';
import { ObjectLocator } from './replication/object-locator.ts';
import { LedgerMembers } from './sync/member-broadcaster.ts';
import { JobPublisher } from './job-publisher.ts';
import { SyncStatuses } from './replication/sync-statuses.ts';
import { ReplicationManager } from './replication/replication-manager.ts';
import { JobRoles } from './job-roles.ts';
import { shardHandlers } from './handlers/shards.ts';
import { EventWriter } from './storage/event-writer.ts';
import { RetentionFollower } from './retention-follower.ts';
import { CallerMonitor } from './caller-monitor.ts';
import { DonorWorkCounter } from './donor-work.ts';
import { JobHistory } from './job-history.ts';
import { jobExpiredReason } from '../../../protocol/objects/retention.ts';

export const ledgerService: ServiceFactory<typeof ledgerContract> = (context) => {
  const { platform, self, scope } = context;
  const members = new LedgerMembers(self, platform.clock);
  const roles = new JobRoles(self, platform.profileRole === 'store');
  const election = new LeaderElection(context, members);
  const store: LedgerStore = new LedgerStore(platform, self.network, {
    changed: (log, decided, endedNow) => {
      if (log.scope !== undefined) {
        const root = store.index.get(log.scope.job);
        return root && publisher.changed(root, decided, false);
      }
      callers.observe(log);
      publisher.changed(log, decided, endedNow);
      if (log.isArchived) return;
      replication.changed(log);
      finder.changed(log);
      if (!endedNow) return;
      finder.historyChanged();
      shards.sweep();
    },
    expiryTime: () => (releases.isLoaded ? context.expiryClock.time() : 0),
    fetchRetentionRecord: (job) => releases.fetch(job),
    dropped: (job, cause) => {
      writer.dropJob(job.id);
      callers.drop(job.id);
      publisher.unlist(job.id);
      if (cause === 'archived') return;
      publisher.removed(job);
      antiEntropy.dropJob(job.id);
      finder.historyChanged();
      shards.sweep();
      if (cause !== 'evicted') return;
      const itemCount = 'fold' in job ? job.fold.items : undefined;
      void context.ask(blocksContract.evictJob, { job: jobTagOf(job.manifest), itemCount });
    },
  });
  const donorWork = new DonorWorkCounter();
  const shards: LocalShards = new LocalShards(
    platform,
    context,
    store,
    roles,
    (root) => publisher.changed(root, [], false),
    (root, shard) => donorWork.update(root, [shard]),
  );
  const releases: RetentionFollower = new RetentionFollower(context, store);
  const callers = new CallerMonitor({
    clock: platform.clock,
    follow: (job) => void releases.follow(job),
    onPaused: (log) => publisher.changed(log, [], false),
  });
  const router = new JobRouter(self.identity, roles, shards);
  const bundles = new ShardBundleReader(platform, context);
  const publisher = new JobPublisher(platform, context, store, describe);
  const writer = new EventWriter(platform, self, store, (log, events) =>
    members.broadcast(
      (peer) => send(peer, log, events),
      (peer) => context.tell(ledgerContract.storeEvents, { job: log.id, ...events }, peer),
    ),
  );
  const tree = new LedgerMerkleTree(platform.digest, store);
  const antiEntropy = new AntiEntropy(platform, context, store, tree, members, send, {
    tick: () => void store.compact().then(() => store.archive(isNeeded)),
    over: (jobs) => void releases.onOver(jobs),
  });
  const history = new JobHistory(context, store, members, antiEntropy, (job) =>
    releases.lookUp(job),
  );
  const relations = new SyncStatuses(platform.clock);
  const groups = new GroupSync(
    context,
    store,
    relations,
    antiEntropy,
    send,
    (log, ids) => roles.standbyRank(log) !== undefined && passOn(log, ids),
    (job) => void releases.lookUp(job),
  );
  const locator = new ObjectLocator(context, roles, groups, shards);
  const finder = new JobFinder(context, store, roles, groups, locator, members);
  const replication = new ReplicationManager(
    { context, roles, groups, writer, members },
    store,
    election,
    relations,
  );
  let loading: Promise<void> | undefined;
  let isLoadingSlowly = false;

  function isNeeded(log: JobLog): boolean {
    return history.isLoading || replication.isActive(log) || writer.isWriting(log.id);
  }

  function describe(log: JobLog): Partial<JobSummary> {
    const placement = router.describe(log);
    if (log.isExcerpt && roles.isFollowed(log) && !log.ended)
      return { ...placement, activity: { kind: 'waiting', cause: 'no-ledger' } };
    const noMemory = log.ended
      ? undefined
      : store.events.quotaError(log, self.identity, eventBytesMax);
    if (noMemory !== undefined)
      return {
        ...placement,
        unwritable: true,
        activity: { kind: 'waiting', cause: 'ledger-full', message: noMemory },
      };
    const isOverQuota =
      placement.sharding === undefined &&
      log.quotaError({ identity: self.identity, actor: self.peer }) !== undefined;
    return isOverQuota ? { ...placement, unwritable: true } : placement;
  }

  function roleChanged(log: JobLog): void {
    publisher.changed(log, [], false);
    finder.changed(log);
  }

  function sendJob(peer: PeerId, signed: SignedJob) {
    return context.ask(ledgerContract.storeJob, signed, { peer, timeoutMs: ackWaitMs });
  }

  /** A donor that joins after the submission may still refuse the job. */
  function noteRefusal(log: JobLog, sent: Outcome<unknown>): void {
    const refusal = !sent.ok && sent.fault.subcode === 'job-quota' ? sent.fault.message : undefined;
    if (refusal === log.refusal) return;
    log.refusal = refusal;
    publisher.changed(log, [], false);
  }

  /**
   * Sends events to a peer, and first the job if the peer lacks it. Succeeds only if the peer then
   * holds all of them.
   */
  async function send(peer: PeerId, log: JobLog, events: EventChunk): Promise<Outcome<void>> {
    const insert = () =>
      context.ask(
        ledgerContract.storeEvents,
        { job: log.id, ...events },
        { peer, timeoutMs: ackWaitMs },
      );
    let reply = await insert();
    if (!reply.ok && reply.fault.code === 'not-found' && log.scope === undefined) {
      const sent = await sendJob(peer, log.signed);
      if (log.manifest.submitter === self.identity) noteRefusal(log, sent);
      if (!sent.ok) return sent;
      reply = await insert();
    }
    if (!reply.ok) return reply;
    const [refused] = reply.value.body.refused;
    return refused === undefined
      ? success(undefined)
      : { ok: false, fault: { code: 'refused', message: refused.why } };
  }

  function passOn(log: JobLog, ids: readonly EventId[]): void {
    for (const chunk of chunksOf(log, log.rowsOf(ids)))
      void members.broadcast((peer) => send(peer, log, chunk));
  }

  /** Drops the jobs that the operator has denied, with their code, inputs and results. */
  async function deny(denied: Denied): Promise<void> {
    await whenLoaded();
    for (const log of await store.deny(denied, self.identity)) {
      const objects = log.objects();
      for (let at = 0; at < objects.length; at += objectsDroppedMax)
        await context.ask(blocksContract.banObjects, {
          ids: objects.slice(at, at + objectsDroppedMax),
          owner: log.manifest.submitter,
        });
    }
  }

  const isOutsider = ({ local, from }: Call) => !local && from !== self.peer && !members.has(from);

  const whenLoaded = (call?: Call): Promise<void> | undefined => {
    if (isLoadingSlowly && call?.local === false)
      throw new FaultError('overloaded', 'This tab is still loading its ledger.');
    return loading;
  };

  const logOf = async (job: JobId, call?: Call): Promise<JobLog> => {
    await whenLoaded(call);
    const log = await store.open(job);
    if (log !== undefined) return log;
    throw store.expired.has(job)
      ? new FaultError('not-found', jobExpiredReason, 'job-expired')
      : new FaultError('not-found', "The job was not found in this tab's ledger.");
  };

  /** Runs once the ledger is loaded. */
  function begin(): void {
    isLoadingSlowly = false;
    if (scope.isClosed) return;
    publisher.start();
    antiEntropy.start();
    replication.start();
    finder.start();
    context.watch(abuseContract, 'denied', (state) => {
      store.restrict(new Restrictions(state));
      void deny(new Denied(state.entries));
    });
    context.watch(resourcesContract, 'state', ({ donating }) => {
      const keepsHistory = roles.isStoreNode || (donating && platform.profileRole !== 'second');
      if (keepsHistory === members.keepsHistory) return;
      members.keepsHistory = keepsHistory;
      finder.membersChanged();
      if (keepsHistory) for (const { peer } of members.others) antiEntropy.onJoin(peer);
    });
    context.watch(membershipContract, 'view', (view) => {
      replication.isDormant = view.signaling === 'dormant';
      for (const member of members.replace(view.members)) antiEntropy.onJoin(member.peer);
      finder.membersChanged();
    });
    context.watch(groupsContract, 'view', (view) => {
      const hasMoved = view.answersFor.join() !== roles.view?.answersFor.join();
      roles.view = view;
      shards.sweep();
      if (hasMoved) for (const log of store.index.logs()) roleChanged(log);
    });
  }

  const deps: LedgerHandlerDeps = {
    context,
    store,
    members,
    roles,
    shards,
    router,
    bundles,
    publisher,
    writer,
    tree,
    antiEntropy,
    groups,
    locator,
    finder,
    replication,
    relations,
    donorWork,
    history,
    releases,
    whenLoaded,
    logOf,
    isOutsider,
    roleChanged,
    sendJob,
    passOn,
  };
  const handlers: Handlers<typeof ledgerContract> = {
    ...jobHandlers(deps),
    ...decisionHandlers(deps),
    ...voteHandlers(deps),
    ...eventHandlers(deps),
    ...shardHandlers(context, { members, election, shards, router, bundles, logOf }),
  };

  return {
    contract: ledgerContract,
    handlers,
    start: () => {
      // The SDK lists the user's own jobs, and a store node checks that it has all data.
      loading = store
        .load(({ manifest }) => roles.isStoreNode || manifest.submitter === self.identity)
        .then(async (loaded) => {
          // An unreadable store does not stop the tab: it syncs from peers, and does not acknowledge
          // what it cannot write.
          if (!loaded.ok)
            platform.report('warning', 'The stored ledger could not be read.', loaded.fault);
          await Promise.all([shards.load(), context.expiryClock.load()]);
          void releases.start();
        });
      const begun = loading.then(begin);
      begun.catch((error: unknown) =>
        platform.report('bug', 'The ledger could not be read.', error),
      );
      return waitAtMost(platform.clock, storeReadMsMax, begun, () => (isLoadingSlowly = true));
    },
  };
};
