// The groups service: maintains this tab's bridges to neighbouring groups, and publishes the view
// of those groups. neighbour-table.ts and bridge-election.ts make the decisions;
// bridge-connector.ts and neighbour-reporter.ts carry them out.
import { isHex32, type GroupId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { bridgeHeartbeatMs } from '../../../protocol/limits.ts';
import { pacedEvery } from '../../pace.ts';
import {
  groupAliasesMax,
  groupsContract,
  type GroupsView,
} from '../../../protocol/contracts/groups.ts';
import { membershipContract, type GroupView } from '../../../protocol/contracts/membership.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import type { PublicationOf } from '../../../protocol/contract.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { loadMagnitudes } from './group-load.ts';
import { BridgeConnector, groupsTickMs } from './bridge-connector.ts';
import { LocalGroup } from './local-group.ts';
import { NeighbourReporter } from './neighbour-reporter.ts';

const viewEveryMs = 250;
const settleMs = 1_500;
const idleCheckEveryMs = 5_000;
const metaKey = 'absorbed';

type Neighbourhood = PublicationOf<typeof membershipContract, 'neighbourhood'>;

export const groupsService: ServiceFactory<typeof groupsContract> = (context) => {
  const { platform, scope } = context;
  const { clock } = platform;

  const publishTimer = new Timer(scope, () => publish());
  let publishedAt = -Infinity;
  let publishedFingerprint = '';
  let neighbourhood: Neighbourhood | undefined;
  let storedAliases: ReturnType<typeof parseStoredAliases>;
  let lastLoad = '';
  let lastPinned = '';
  const local = new LocalGroup(context);
  const connector = new BridgeConnector(context, local, () => changedIfNew());
  const reporter = new NeighbourReporter(context, local);

  const view = (): GroupsView => {
    const now = clock.now();
    return {
      group: local.id,
      answersFor: local.aliases.list(now),
      load: local.load,
      neighbours: local.neighbours.view(now),
    };
  };

  /** Changes whenever the view does, ignoring times and exact loads. */
  const fingerprint = (now: number) =>
    `${local.aliases.list(now).join(' ')}|${local.neighbours.fingerprint(now)}`;

  const publish = () => {
    publishTimer.cancel();
    publishedAt = clock.now();
    const body = view();
    publishedFingerprint = fingerprint(publishedAt);
    context.publish('view', body);
  };

  /** Schedules a publication, at most one every `viewEveryMs`. */
  const changed = () => publishTimer.start(publishedAt + viewEveryMs - clock.now());

  /** Minor changes, such as exact loads, are published periodically. */
  const changedIfNew = () => {
    if (fingerprint(clock.now()) !== publishedFingerprint) changed();
  };

  const tick = () => {
    const now = clock.now();
    local.neighbours.tick(now);
    for (const entry of local.neighbours.entries.values()) connector.connect(entry);
    connector.heartbeat();
    reporter.tick();
    pinLinks();
    // Silences and loads change without any message.
    if (now - publishedAt >= bridgeHeartbeatMs || fingerprint(now) !== publishedFingerprint)
      changed();
  };

  const pinLinks = () => {
    const pinned = {
      members: [...local.memberPeers],
      bridgeEnds: [...local.neighbours.sessions.keys()].filter((peer) =>
        local.neighbours.isLive(peer, clock.now()),
      ),
    };
    const text = JSON.stringify(pinned);
    if (text !== lastPinned) void context.ask(networkContract.pinLinks, pinned);
    lastPinned = text;
  };

  const persistAliases = () => {
    const value = { group: local.id, absorbed: [...local.aliases.confirmed] };
    void platform.storage.write([{ table: 'meta', key: metaKey, value }]).then((outcome) => {
      if (!outcome.ok)
        platform.report('warning', 'The list of merged groups could not be saved.', outcome.fault);
    });
  };

  /** The directory's list may arrive before or after the membership view of its group. */
  const applyDirectoryList = () => {
    if (neighbourhood?.group !== local.id) return;
    const before = storedAliases?.group === local.id ? storedAliases.absorbed : [];
    if (local.aliases.mergeAbsorbed(local.id, [...before, ...neighbourhood.absorbed]))
      persistAliases();
    local.neighbours.onDirectoryList(neighbourhood.neighbours, clock.now());
    changed();
  };

  const onMembershipView = (next: GroupView) => {
    const moved = next.group !== local.id;
    local.id = next.group;
    local.members = next.members;
    const alive = local.members.filter(({ status }) => status === 'alive');
    local.memberPeers = new Set(local.members.map(({ peer }) => peer));
    pinLinks();
    const isNew = local.neighbours.setOwnGroup(
      local.id,
      local.memberPeers,
      alive.map(({ peer }) => peer),
    );
    // Loads change all the time, so only a change in their order of magnitude is published
    // immediately.
    const load = loadMagnitudes(local.load).join();
    const hasLoadChanged = load !== lastLoad;
    lastLoad = load;
    if (!moved) return isNew || hasLoadChanged ? changed() : undefined;
    local.settledAt = clock.now() + settleMs;
    local.aliases.mergeAbsorbed(
      local.id,
      storedAliases?.group === local.id ? storedAliases.absorbed : [],
    );
    connector.onGroupChange();
    reporter.onGroupChange();
    applyDirectoryList();
    // Publish immediately, so that other services do not mistake this group's jobs for remote ones.
    publish();
  };

  return {
    contract: groupsContract,
    handlers: {
      setBacklog: ({ waiting }) => {
        local.waitingParts = waiting;
        return {};
      },
      contactBridge: (theirs, call) => {
        if (scope.isClosed) throw new FaultError('refused', 'This tab is leaving.');
        if (call.local || theirs.group === local.id || local.isMember(call.from))
          throw new FaultError(
            'conflict',
            'A bridge cannot connect two members of the same group.',
          );
        const isNew = !local.neighbours.sessions.has(call.from);
        if (!local.neighbours.onBridgeMessage(call.from, theirs, clock.now(), clock.wall()))
          throw new FaultError('overloaded', 'This group has reached its neighbour limit.');
        if (isNew) changed();
        const entry = local.neighbours.entries.get(theirs.group)!;
        return local.bridgeMessage(call.from, entry, theirs.have);
      },
      reportNeighbours: ({ group: theirs, answersFor: groups, neighbours }, call) => {
        if (scope.isClosed) throw new FaultError('refused', 'This tab is leaving.');
        if (theirs !== local.id || !local.isMember(call.from))
          throw new FaultError('conflict', 'This tab is in another group.');
        local.aliases.onGossip(call.from, groups, clock.now());
        local.neighbours.onMemberReport(call.from, neighbours, clock.now(), clock.wall());
        changedIfNew();
        return { have: local.neighbours.versionsFor(call.from, neighbours, clock.now()) };
      },
      getView: () => view(),
    },

    async start() {
      local.aliases.mergeAbsorbed(local.id, []);
      const loaded = await platform.storage.get('meta', metaKey);
      storedAliases = loaded.ok ? parseStoredAliases(loaded.value) : undefined;
      if (scope.isClosed) return;
      context.watch(membershipContract, 'view', onMembershipView);
      context.watch(membershipContract, 'neighbourhood', (next) => {
        neighbourhood = next;
        applyDirectoryList();
      });
      context.watch(networkContract, 'links', ({ links: open }) => {
        local.links = new Map(open.map((link) => [link.peer, link]));
        local.neighbours.setLinks(new Set(local.links.keys()));
        changed();
      });
      scope.every(idleCheckEveryMs, () => void context.ask(networkContract.pruneLinks, {}));
      // Neighbouring groups rely on heartbeats even while this one is idle.
      const isSolitary = () => local.neighbours.entries.size === 0;
      const jitteredMs = () => groupsTickMs * (0.9 + 0.2 * platform.random.fraction());
      context.watch(groupsContract, 'view', pacedEvery(context, jitteredMs, tick, isSolitary));
      tick();
      publish();
    },
  };
};

function parseStoredAliases(value: unknown): { group: GroupId; absorbed: GroupId[] } | undefined {
  if (typeof value !== 'object' || value === null || !('group' in value) || !('absorbed' in value))
    return undefined;
  const { group, absorbed } = value;
  if (typeof group !== 'string' || !isHex32(group) || !Array.isArray(absorbed)) return undefined;
  const ids = absorbed
    .filter((id): id is GroupId => typeof id === 'string' && isHex32(id))
    .slice(-(groupAliasesMax - 1));
  return { group: group as GroupId, absorbed: ids };
}
