// The membership service joins a group through the directory, maintains links to its members, and
// publishes who is there.
import { groupId, isHex32, type GroupId, type PeerId } from '../../../lib/ids.ts';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import { pacedEvery } from '../../pace.ts';
import type { DirectoryListener, Neighbourhood, Platform } from '../../../platform/ports.ts';
import { membershipContract, type GroupView } from '../../../protocol/contracts/membership.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { dormantNetworkOf } from '../../../protocol/signaling/tracker.ts';
import type { Service, ServiceFactory } from '../../../platform/service.ts';
import { deafListener } from './deaf-listener.ts';
import { tickEveryMs } from './swim.ts';
import type { PeerContact } from './swim-events.ts';
import { ViewPublisher } from './view-publisher.ts';
import { SwimDriver } from './swim-driver.ts';

type Signaling = GroupView['signaling'];

export const membershipService: ServiceFactory<typeof membershipContract> = (context) => {
  const { platform, self, scope } = context;
  const { clock } = platform;
  // Null unless this tab is the leader of a durable store.
  const store =
    platform.storage.durable && platform.profileRole !== 'second' ? platform.storage.store : null;
  const contact: PeerContact = { peer: self.peer, identity: self.identity, store };

  let group: GroupId = self.group();
  let placed = false;
  let lastGroup: GroupId | null = null;
  /**
   * Shown as 'up' only once the tab is in a group: until then it is alone, whatever the server
   * says.
   */
  let signaling: Signaling = 'none';
  let signalingReason = '';

  const view = (): GroupView => {
    const waiting = signaling === 'up' && !placed;
    const status = waiting
      ? { signaling: 'joining' as const, signalingReason: '' }
      : { signaling, signalingReason };
    return { group, groupName: groupNameOf(group), ...status, members: swim.members() };
  };

  const views = new ViewPublisher(context, view);
  const driver = new SwimDriver(context, contact, {
    group: () => group,
    isPlaced: () => placed,
    // While the server is down, linked members introduce this tab to others.
    mayDial: (hasLinks) => signaling === 'up' || (signaling === 'down' && placed && hasLinks),
    joined: () => views.publishNow(),
    changed: (urgent) => onViewChanged(urgent),
  });
  const { swim, barrier, dialler, idleness } = driver;

  const onViewChanged = (urgent: boolean) => {
    if (scope.isClosed) return;
    if (!urgent) return views.publishSoon();
    idleness.wake();
    views.publishNow();
  };

  const setSignaling = (state: Signaling, reason: string) => {
    signaling = state;
    signalingReason = reason.slice(0, 200);
    onViewChanged(true);
    // Without the server, no further member will be introduced.
    if (state !== 'up') barrier.open();
    dialler.dialMore();
  };

  const leave = async () => {
    if (signaling === 'none') return;
    const goodbye = driver.sendGoodbye(driver.otherMembers(), false);
    platform.directory.stop();
    await goodbye;
  };

  const publishNeighbourhood = ({ absorbed, neighbours }: Neighbourhood) => {
    context.publish('neighbourhood', {
      group,
      absorbed: [...absorbed],
      neighbours: neighbours.map((neighbour) => ({
        group: neighbour.group,
        contacts: [...neighbour.contacts],
      })),
    });
  };

  const enterGroup = async (
    next: GroupId,
    members: readonly { readonly peer: PeerId }[],
    neighbourhood: Neighbourhood,
  ) => {
    if (placed && next !== group) {
      const newMembers = new Set(members.map(({ peer }) => peer));
      // Notifies the members left behind, so that they need not detect it. Those that move too
      // remain members throughout.
      const behind = driver.otherMembers().filter((peer) => !newMembers.has(peer));
      group = next;
      void driver.sendGoodbye(behind, true);
      driver.feed({ type: 'moved', stay: newMembers });
      dialler.reset();
    }
    const first = !placed || next !== self.group();
    group = next;
    for (const { peer } of members) if (peer !== self.peer) barrier.expect(peer);
    placed = true;
    publishNeighbourhood(neighbourhood);
    if (first) {
      const replaced = await context.ask(networkContract.setGroup, { group: next });
      if (!replaced.ok) platform.report('warning', 'The group could not be set', replaced.fault);
      const links = await context.ask(networkContract.listLinks, {});
      if (scope.isClosed || group !== next) return;
      if (links.ok) driver.onLinks(links.value.body.links);
      void saveGroup(platform, next);
    }
    dialler.planner.onWelcome(
      members.map(({ peer }) => peer),
      clock.now(),
    );
    onViewChanged(true);
    barrier.check(placed);
    dialler.dialMore();
  };

  const listener: DirectoryListener = {
    welcome: (next, members, _siteVersion, neighbourhood) => {
      if (!scope.isClosed) void enterGroup(next, members, neighbourhood);
    },
    moved: (next, members, neighbourhood) => {
      if (!scope.isClosed) void enterGroup(next, members, neighbourhood);
    },
    around: (neighbourhood) => {
      if (!scope.isClosed && placed) publishNeighbourhood(neighbourhood);
    },
    joined: ({ peer }) => {
      if (scope.isClosed) return;
      dialler.planner.onJoined(peer, clock.now());
      idleness.wake();
    },
    left: (peer) => {
      if (scope.isClosed) return;
      dialler.planner.remove(peer);
      barrier.giveUp(peer);
      driver.feed({ type: 'left', peer });
    },
    state: (state, reason) => {
      if (!scope.isClosed) setSignaling(state, reason);
    },
  };

  const networkId = self.networkId ?? self.network;
  const prove = (challenge: Uint8Array) => platform.signer.sign(challenge);

  const joinGroup = () =>
    platform.directory.start(
      {
        ...contact,
        network: networkId,
        // Read at every reconnection, so that a server that has lost its state can still
        // reassemble the group.
        get lastGroup() {
          return placed ? group : lastGroup;
        },
        prove,
      },
      listener,
    );

  const goDormant = async () => {
    setSignaling('dormant', '');
    await leave();
    await context.ask(networkContract.switchTransport, { isOn: false });
    if (scope.isClosed) return;
    [lastGroup, placed] = [group, false];
    driver.feed({ type: 'moved', stay: new Set() });
    dialler.reset();
    publishNeighbourhood({ absorbed: [], neighbours: [] });
    const network = dormantNetworkOf(networkId);
    platform.directory.start(
      { ...contact, network, store: null, lastGroup: null, prove },
      deafListener,
    );
  };

  const rejoin = async () => {
    platform.directory.stop();
    barrier.close();
    [signaling, signalingReason] = ['joining', ''];
    onViewChanged(true);
    joinGroup();
    await context.ask(networkContract.switchTransport, { isOn: true });
  };

  return {
    contract: membershipContract,
    handlers: handlersOf(driver, view, (isDormant) => (isDormant ? goDormant() : rejoin())),

    async start() {
      scope.defer(leave);
      const links = await context.ask(networkContract.listLinks, {});
      if (scope.isClosed) return;
      if (!links.ok) {
        signaling = 'none';
        signalingReason = 'This tab runs alone.';
        barrier.open();
        return;
      }
      signaling = 'joining';
      views.publishNow();
      lastGroup = await loadGroup(platform);
      if (scope.isClosed) return;
      context.watch(networkContract, 'links', (body) => driver.onLinks(body.links));
      driver.onLinks(links.value.body.links);
      context.watch(networkContract, 'transfer', () => idleness.wake());
      pacedEvery(context, tickEveryMs, () => driver.tick());
      driver.tick();
      joinGroup();
    },
  };
};

function handlersOf(
  driver: SwimDriver,
  view: () => GroupView,
  setDormant: (isDormant: boolean) => Promise<void>,
): Service<typeof membershipContract>['handlers'] {
  const { swim, barrier, dialler, idleness, prober } = driver;
  return {
    ...prober.handlers,
    getView: () => view(),
    awaitContacts: async () => {
      await barrier.opened;
      return {};
    },
    leave: ({ moved }, call) => {
      if (call.local) return {};
      driver.removePeer({ type: 'goodbye', peer: call.from, moved: moved === true });
      return {};
    },
    setPresence: async ({ isDormant }) => {
      idleness.isDormant = isDormant;
      await setDormant(isDormant);
      return {};
    },
    countUnreached: () => ({
      peers: dialler.planner.unreachable().filter((peer) => !swim.isMember(peer)).length,
    }),
    reportWork: ({ kind, pending }) => {
      idleness.setWork(kind, pending);
      return {};
    },
    setOffer: (offer) => {
      driver.feed({ type: 'offer', offer });
      return {};
    },
  };
}

async function loadGroup({ storage }: Platform): Promise<GroupId | null> {
  const stored = await storage.get('meta', 'group');
  return stored.ok && typeof stored.value === 'string' && isHex32(stored.value)
    ? groupId(stored.value)
    : null;
}

async function saveGroup(platform: Platform, group: GroupId): Promise<void> {
  const written = await platform.storage.write([{ table: 'meta', key: 'group', value: group }]);
  if (!written.ok) platform.report('warning', 'The group could not be saved', written.fault);
}
