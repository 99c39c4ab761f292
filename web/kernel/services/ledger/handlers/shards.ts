// Serves the ledger's resources for sharded jobs (protocol/contracts/ledger-shards.ts).
import type { GroupId, IdentityId, JobId, PeerId } from '../../../../lib/ids.ts';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { countItems, intersect, subtract } from '../../../../lib/collections/range-list.ts';
import type { RequestOf } from '../../../../protocol/contract.ts';
import {
  freeSpansMax,
  type RootStatus,
  type shardOperations,
  type ShardStatus,
} from '../../../../protocol/contracts/ledger-shards.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { VectorClock } from '../../../../protocol/jobs/ledger-event.ts';
import { previousGroupsMax, shardFragmentsMax } from '../../../../protocol/jobs/shard.ts';
import {
  WithBuffers,
  type Call,
  type Handlers,
  type ServiceContext,
} from '../../../../platform/service.ts';
import { packBundleHeader, resultObjectsOf } from '../sharding/bundle-header.ts';
import type { ShardBundleReader } from '../sharding/bundle-reader.ts';
import type { LeaderElection } from '../replication/leader-election.ts';
import { batchSignedEvents } from '../sync/clock-exchange.ts';
import type { JobLog } from '../storage/job-log.ts';
import { spanRanges, undecidedIn, type JobRouter } from '../sharding/job-router.ts';
import type { LocalShard, LocalShards } from '../sharding/local-shards.ts';
import type { LedgerMembers } from '../sync/member-broadcaster.ts';
import { countedDeliveries, leaseChanges, readDelivery } from '../sharding/shard-history.ts';
import { undecidedCount } from '../../../../protocol/jobs/item-counts.ts';

type Ledger = typeof ledgerContract;

interface ShardHandlerDeps {
  readonly members: LedgerMembers;
  readonly election: LeaderElection;
  readonly shards: LocalShards;
  readonly router: JobRouter;
  readonly bundles: ShardBundleReader;
  readonly logOf: (job: JobId, call?: Call) => Promise<JobLog>;
}

function rootStatus(
  root: JobLog,
  writer: IdentityId,
  groups: readonly GroupId[] | undefined,
): Omit<RootStatus, 'queuesDirectly'> {
  const { fold } = root;
  const free =
    groups === undefined
      ? undecidedIn(root, subtract([[0, fold.items]], fold.leases.leased), freeSpansMax)
      : [];
  return {
    leases: fold.leases.list(groups).map((shard) => {
      const current = undecidedIn(root, shard.open).filter(
        ({ range, round }) => round === shard.round && fold.batchAt(range[0]) === shard.batch,
      );
      return { shard, needed: spanRanges(current).slice(0, shardFragmentsMax) };
    }),
    free: free.map(({ range, round, votes }) => ({
      batch: fold.batchAt(range[0]),
      range,
      round,
      voted: votes !== undefined,
      voters: new Set(votes?.answered.concat(votes.seals.map(({ identity }) => identity))).size,
    })),
    isMarkedSharded: root.isMarkedSharded,
    leasedItems: countItems(fold.leases.leased),
    undecidedItems: undecidedCount(fold),
    eventsLeft: root.eventsLeftFor(writer),
    spentMs: fold.work.spentMs,
    itemMs: fold.work.itemMs,
    homes: [...fold.homes],
  };
}

function shardStatus({ log, shard, confirmedAt }: LocalShard, now: number): ShardStatus {
  const undecided = undecidedIn(log, shard.open);
  return {
    shard,
    pending: spanRanges(undecided),
    voted: spanRanges(undecided.filter(({ votes }) => votes !== undefined)),
    failed: log.fold.failed,
    full: log.limitReached !== undefined || log.hasExhaustedDonor,
    unloadable: log.fold.committed === 0 ? log.fold.loadError : '',
    silentMs: now - confirmedAt,
  };
}

export function shardHandlers(
  context: ServiceContext<Ledger>,
  { members, election, shards, router, bundles, logOf }: ShardHandlerDeps,
): Pick<Handlers<Ledger>, keyof typeof shardOperations | 'listDeliveries' | 'readDelivery'> {
  async function forward(
    peer: PeerId,
    root: JobLog,
    update: RequestOf<Ledger['updateShards']>,
  ): Promise<void> {
    const send = () => context.ask(ledgerContract.updateShards, update, { peer });
    const reply = await send();
    if (reply.ok && peer === election.agent()) {
      const closed = update.shards.filter(({ lease }) => reply.value.body.closed.includes(lease));
      shards.update(
        root,
        update.homes,
        closed.map((shard) => ({ ...shard, open: [] })),
      );
    }
    if (reply.ok || reply.fault.code !== 'not-found') return;
    if ((await context.ask(ledgerContract.storeJob, root.signed, { peer })).ok) await send();
  }

  return {
    listLeaseChanges: async ({ job, from }) => ({
      ...leaseChanges(await logOf(job), from),
      now: context.platform.clock.wall(),
    }),
    listDeliveries: async ({ job }) => ({ deliveries: countedDeliveries(await logOf(job)) }),
    readDelivery: async ({ job, event, ranges }) =>
      readDelivery(bundles, await logOf(job), event, ranges),
    getCoordinator: async ({ job }) => ({ peer: election.leader(await logOf(job)) }),
    getAgent: () => ({ peer: election.agent() }),
    listLeases: async ({ job, groups }) => {
      const root = await logOf(job);
      const status = rootStatus(root, context.self.identity, groups);
      return { ...status, queuesDirectly: router.queuesDirectly(root) };
    },
    listPreviousGroups: async ({ job, ranges }) => {
      const root = await logOf(job);
      const named = shards
        .of(root)
        .flatMap(({ shard }) => (intersect(ranges, shard.open).length > 0 ? shard.previous : []));
      return {
        groups: [...new Set([...named, ...root.fold.leases.holdersOf(ranges)])].slice(
          0,
          previousGroupsMax,
        ),
      };
    },
    listMissingSettings: async ({ job, clock }) => {
      const [events = []] = batchSignedEvents(
        (await logOf(job)).settingsMissingFrom(IntervalClock.from(clock)),
      );
      return { events };
    },
    listShards: async ({ job }) => {
      const root = await logOf(job);
      const locals = shards.of(root);
      return {
        shards: locals.map((local) => shardStatus(local, context.platform.clock.now())),
        homes: locals.at(-1)?.homes ?? [...root.fold.homes],
        clock: root.clock.toRecord() as VectorClock,
      };
    },
    updateShards: async (update, call) => {
      if (!call.local && !members.has(call.from))
        throw new FaultError('refused', 'Only a member of this group may assign its shards.');
      const root = await logOf(update.job, call);
      shards.update(root, update.homes, update.shards);
      if (call.local) for (const { peer } of members.others) void forward(peer, root, update);
      return {
        closed: update.shards
          .filter((shard) => shards.isClosed(root, shard))
          .map(({ lease }) => lease),
      };
    },
    exportBundle: async ({ job, lease }) => {
      const local = shards.of(await logOf(job)).find(({ shard }) => shard.lease === lease);
      if (local === undefined) throw new FaultError('not-found', 'The shard is closed.');
      const { header, spans } = packBundleHeader(local.log, local.shard.open);
      return new WithBuffers(
        {
          header: 0,
          spans: spans.map((span) => ({ range: span.range, results: resultObjectsOf(span) })),
        },
        [header],
      );
    },
    verifyBundle: async ({ job, delivery }) =>
      unwrap(await bundles.verify(await logOf(job), delivery)),
  };
}
