// This tab's side of the tracker: keeps the server's soft state current, and falls back on the
// neighbours when there is no server.
import { sha256 } from '@noble/hashes/sha2.js';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { GroupId } from '../../lib/ids.ts';
import { sample } from '../../lib/collections/random-sample.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { groupStatsOf } from '../../protocol/signaling/census.ts';
import {
  contactsMax,
  groupsContract,
  type GroupsView,
  type Neighbour,
} from '../../protocol/contracts/groups.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import {
  statusJobsMax,
  trackerContract,
  type GroupContacts,
  type RunningJob,
} from '../../protocol/contracts/tracker.ts';
import type { TrackerFrame, TrackerResult } from '../../protocol/signaling/tracker.ts';
import { Timer } from '../../runtime/timer.ts';
import type { ServiceFactory } from '../../service.ts';
import { storeNodeKey } from '../../find-store-nodes.ts';
import { AnnouncedKeys } from './announced-keys.ts';
import { TrackerClient } from './client.ts';

const syncEveryMs = 100;
const statsEveryMs = 3_000;
const quotaRetryMs = 60_000;
/**
 * After an outage other tabs need up to this long to reconnect, so an empty result proves nothing
 * yet.
 */
export const recoveryMs = 20_000;
const cachedGroupsMax = 1_024;
const storeNodesCachedMs = 2_000;

const successorKey = (group: GroupId) => `group ${group}`;

export const trackerService: ServiceFactory<typeof trackerContract> = (context) => {
  const { self, scope } = context;
  const { clock, random, directory } = context.platform;
  const hash = (key: string) =>
    hexOf(sha256(encodeWire([self.trackerSalt ?? self.network, key])), 0, 16);
  const client = new TrackerClient(clock, directory.tracker);
  const keys = new AnnouncedKeys(hash);
  const cachedContacts = new Map<GroupId, GroupContacts>();
  const timers = {
    sync: new Timer(scope, () => sync()),
    stats: new Timer(scope, () => reportStats()),
    quota: new Timer(scope, () => retryRejected()),
  };

  let view: GroupsView | undefined;
  let members: readonly Member[] = [];
  let jobs: readonly RunningJob[] = [];
  let demand: string | null = null;
  let subscribed = false;
  let syncedAt = -Infinity;
  let hadOutage = false;
  let recoveredAt = -Infinity;
  let storeNodes: { readonly until: number; readonly result: Promise<TrackerResult> } | undefined;
  /** What the tracker knows of this tab on the current connection. */
  const newSession = () => ({ elected: false, demand: null as string | null, stats: '' });
  let session = newSession();

  /** Going offline cancels the timers. */
  const schedule = (timer: Timer, ms: number) => {
    if (client.online) timer.start(ms);
  };

  const sync = () => {
    const changes = keys.takeChanges(session.elected);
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
    const stats = groupStatsOf(members, jobs.filter(({ home }) => home).length);
    const text = JSON.stringify([self.group(), stats]);
    if (session.stats !== text) client.send({ type: 'announce', change: { stats } });
    session.stats = text;
    schedule(timers.stats, statsEveryMs);
  };

  const onState = (online: boolean) => {
    for (const timer of Object.values(timers)) timer.cancel();
    session = newSession();
    storeNodes = undefined;
    keys.reset();
    hadOutage ||= !online;
    if (hadOutage) recoveredAt = clock.now() + recoveryMs;
    client.setOnline(online);
    if (subscribed) client.send({ type: 'subscribe', subscribed });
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

  /**
   * Every submit and upload asks for the store nodes, which would use up the tracker's request
   * rate.
   */
  const lookUp = (key: string): Promise<TrackerResult> => {
    const query = () => client.query({ kind: 'lookup', key: hash(key) });
    if (key !== storeNodeKey) return query();
    if (clock.now() >= (storeNodes?.until ?? -Infinity))
      storeNodes = { until: clock.now() + storeNodesCachedMs, result: query() };
    return storeNodes!.result;
  };

  const isConclusive = (groups: readonly GroupContacts[]) =>
    groups.length > 0 || clock.now() >= recoveredAt;

  const cache = (group: GroupId, found: GroupContacts | undefined) => {
    cachedContacts.delete(group);
    if (found !== undefined) cachedContacts.set(group, found);
    evictOldest(cachedContacts, cachedGroupsMax);
  };

  const samplePeers = (of: readonly Pick<Member, 'peer'>[]) =>
    sample(of, contactsMax, random).map(({ peer }) => peer);

  /** The far ends of bridges come first: they are reachable without the server. */
  const contactsOf = (neighbour: Neighbour): GroupContacts => ({
    group: neighbour.group,
    contacts: [
      ...new Set([
        ...neighbour.bridges.map(({ there }) => there),
        ...samplePeers(neighbour.members),
      ]),
    ].slice(0, contactsMax),
  });
  const liveNeighbours = () => view?.neighbours.filter(({ up }) => up) ?? [];

  const offlineContacts = (group: GroupId): GroupContacts => {
    if (view?.answersFor.includes(group))
      return { group: view.group, contacts: samplePeers(members) };
    const neighbour = liveNeighbours().find(({ answersFor }) => answersFor.includes(group));
    return neighbour === undefined
      ? (cachedContacts.get(group) ?? { group, contacts: [] })
      : contactsOf(neighbour);
  };

  return {
    contract: trackerContract,
    handlers: {
      keys: {
        replace: (request) => {
          keys.replace(request.owner, request.keys, request.shared);
          syncSoon();
          return {};
        },
      },
      groups: {
        lookup: async ({ key }) => {
          const { groups } = await lookUp(key);
          if (groups === undefined || !isConclusive(groups))
            return { groups: liveNeighbours().map(contactsOf), online: false };
          for (const found of groups) cache(found.group, found);
          return { groups, online: true };
        },
      },
      contacts: {
        get: async ({ group }) => {
          const { groups } = await client.query({
            kind: 'contacts',
            group,
            successorKey: hash(successorKey(group)),
          });
          if (groups === undefined || !isConclusive(groups))
            return { ...offlineContacts(group), online: false };
          cache(group, groups[0]);
          return { ...(groups[0] ?? { group, contacts: [] }), online: true };
        },
      },
      demand: {
        replace: (request) => {
          demand =
            request.jobs.length === 0 ? null : hash(`demand ${request.jobs.toSorted().join()}`);
          syncSoon();
          return {};
        },
        update: (request) => {
          if (subscribed === request.subscribed) return {};
          subscribed = request.subscribed;
          client.send({ type: 'subscribe', subscribed });
          return {};
        },
      },
      census: {
        get: async () => ({ census: (await client.query({ kind: 'census' })).census ?? null }),
      },
      jobs: {
        replace: (request) => {
          jobs = request.jobs;
          return {};
        },
      },
      status: {
        get: () => ({
          group: self.group(),
          members: [...members],
          jobs: jobs.slice(0, statusJobsMax),
        }),
      },
    },

    start() {
      context.watch(groupsContract, 'view', onView);
      context.watch(membershipContract, 'view', (next) => (members = next.members));
      directory.tracker?.listen({ state: onState, frame: onFrame });
      scope.defer(() => {
        directory.tracker?.listen(undefined);
        onState(false);
      });
    },
  };
};
