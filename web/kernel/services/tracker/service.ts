// This tab's side of the tracker: keeps the server's soft state current, and falls back on the
// neighbours when there is no server.
import { sha256 } from '@noble/hashes/sha2.js';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { groupStatsOf } from '../../../protocol/contracts/census.ts';
import { groupsContract, type GroupsView } from '../../../protocol/contracts/groups.ts';
import { membershipContract, type Member } from '../../../protocol/contracts/membership.ts';
import {
  statusJobsMax,
  trackerContract,
  type RunningJob,
} from '../../../protocol/contracts/tracker.ts';
import type { TrackerFrame } from '../../../protocol/signaling/tracker.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { AnnouncedKeys, type DormantKeys } from './announced-keys.ts';
import { TrackerClient } from './client.ts';
import { GroupFinder, successorKey } from './group-finder.ts';

const syncEveryMs = 100;
const statsEveryMs = 3_000;
const quotaRetryMs = 60_000;

export const trackerService: ServiceFactory<typeof trackerContract> = (context) => {
  const { self, scope } = context;
  const { clock, directory } = context.platform;
  const hash = (key: string) =>
    hexOf(sha256(encodeWire([self.trackerSalt ?? self.network, key])), 0, 16);
  const client = new TrackerClient(clock, directory.tracker);
  const keys = new AnnouncedKeys(hash);
  const finder = new GroupFinder(context.platform, client, hash, {
    view: () => view,
    members: () => members,
  });
  const timers = {
    sync: new Timer(scope, () => sync()),
    stats: new Timer(scope, () => reportStats()),
    quota: new Timer(scope, () => retryRejected()),
  };

  let view: GroupsView | undefined;
  let members: readonly Member[] = [];
  let jobs: readonly RunningJob[] = [];
  let demand: string | null = null;
  let dormantKeys: DormantKeys = { keys: [], servesData: false };
  let subscribed = false;
  let syncedAt = -Infinity;
  let reportedAt = -Infinity;
  /** What the tracker knows of this tab on the current connection. */
  const newSession = () => ({ elected: false, demand: null as string | null, stats: '' });
  let session = newSession();

  /** Going offline cancels the timers. */
  const schedule = (timer: Timer, ms: number) => {
    if (client.online) timer.start(ms);
  };

  const sync = () => {
    const changes = keys.takeChanges(session.elected, client.isDormant ? dormantKeys : undefined);
    if (session.demand !== demand) changes.push({ demand });
    for (const change of changes) client.send({ type: 'announce', change });
    session.demand = demand;
    syncedAt = clock.now();
  };
  const syncSoon = () => schedule(timers.sync, syncedAt + syncEveryMs - clock.now());

  const retryRejected = () => {
    keys.restoreQuota();
    syncSoon();
  };

  const reportStats = () => {
    const stats = client.isDormant
      ? groupStatsOf(members.slice(0, 1), 0)
      : groupStatsOf(members, jobs.filter(({ home }) => home).length);
    const text = JSON.stringify([self.group(), stats]);
    if (session.stats !== text) client.send({ type: 'announce', change: { stats } });
    session.stats = text;
    reportedAt = clock.now();
  };
  /** A dormant tab is in no group, so it speaks for itself. */
  const reportStatsSoon = () => {
    if (session.elected || client.isDormant)
      schedule(timers.stats, reportedAt + statsEveryMs - clock.now());
  };

  const onState = (online: boolean) => {
    for (const timer of Object.values(timers)) timer.cancel();
    session = newSession();
    keys.reset();
    finder.setOnline(online);
    client.setOnline(online);
    if (subscribed) client.send({ type: 'subscribe', subscribed });
    if (online && client.isDormant) reportStats();
    syncSoon();
  };

  const onFrame = (frame: TrackerFrame) => {
    switch (frame.type) {
      case 'elected':
        session.elected = true;
        reportStats();
        return syncSoon();
      case 'rejected':
        keys.rejected(frame.keys);
        schedule(timers.quota, quotaRetryMs);
        return syncSoon();
      case 'demand':
        return subscribed ? context.publish('demand', { groups: frame.groups }) : undefined;
      case 'wake':
        return context.publish('wake', {});
      case 'watched':
        return context.publish('watched', { everyMs: frame.everyMs });
      case 'result':
        return client.settle(frame.id, frame.result);
    }
  };

  const onView = (next: GroupsView) => {
    if (next.answersFor.join() !== view?.answersFor.join()) {
      keys.replace('tracker', next.answersFor.slice(1).map(successorKey), true);
      syncSoon();
    }
    view = next;
  };

  return {
    contract: trackerContract,
    handlers: {
      announceKeys: (request) => {
        keys.replace(request.owner, request.keys, request.shared);
        syncSoon();
        return {};
      },
      findGroups: ({ key }) => finder.groupsWith(key),
      getContacts: ({ group }) => finder.contactsIn(group),
      setDemand: (request) => {
        demand =
          request.jobs.length === 0 ? null : hash(`demand ${request.jobs.toSorted().join()}`);
        syncSoon();
        return {};
      },
      subscribeToDemand: (request) => {
        if (subscribed === request.subscribed) return {};
        subscribed = request.subscribed;
        client.send({ type: 'subscribe', subscribed });
        return {};
      },
      setWakeKeys: (request) => {
        dormantKeys = request;
        syncSoon();
        return {};
      },
      wakeTabs: async (request) => {
        const { woken = [] } = await client.query({ kind: 'wake', keys: request.keys.map(hash) });
        return { woken };
      },
      getCensus: async () => ({ census: (await client.query({ kind: 'census' })).census ?? null }),
      getTotals: async () => ({ totals: (await client.query({ kind: 'totals' })).totals ?? null }),
      getListing: async (request) => ({
        listing: (await client.query({ kind: 'listing', ...request })).listing ?? null,
      }),
      sendReport: (change) => {
        client.send({ type: 'announce', change });
        return {};
      },
      setRunningJobs: (request) => {
        jobs = request.jobs;
        reportStatsSoon();
        return {};
      },
      getGroupStatus: () => ({
        group: self.group(),
        members: [...members],
        jobs: jobs.slice(0, statusJobsMax),
      }),
    },

    start() {
      context.watch(groupsContract, 'view', onView);
      context.watch(membershipContract, 'view', (next) => {
        members = next.members;
        client.isDormant = next.signaling === 'dormant';
        reportStatsSoon();
      });
      directory.tracker?.listen({ state: onState, frame: onFrame });
      scope.defer(() => {
        directory.tracker?.listen(undefined);
        onState(false);
      });
    },
  };
};
