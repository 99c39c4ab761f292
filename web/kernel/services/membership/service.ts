// The membership service joins a group through the directory, maintains links to its members, and
// publishes who is there. It drives the SWIM state machine (swim.ts) and carries out its effects.
import { groupId, isHex32, type GroupId, type PeerId } from '../../lib/ids.ts';
import { groupNameOf } from '../../lib/identity/generated-names.ts';
import type { Neighbourhood } from '../../platform.ts';
import {
  lookingForOthers,
  membershipContract,
  type GroupView,
} from '../../protocol/contracts/membership.ts';
import { networkContract } from '../../protocol/contracts/network.ts';
import type { ServiceFactory } from '../../service.ts';
import { MemberDialler } from './dialler.ts';
import { JoinBarrier } from './join-barrier.ts';
import { createProber } from './prober.ts';
import { Swim, tickEveryMs } from './swim.ts';
import type { PeerContact, SwimEffect, SwimEvent } from './swim-events.ts';
import { ViewPublisher } from './view-publisher.ts';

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
  /**
   * Shown as 'up' only once the tab is in a group: until then it is alone, whatever the server
   * says.
   */
  let signaling: Signaling = 'none';
  let signalingReason = '';
  let openLinks: readonly PeerContact[] = [];
  const swim = new Swim(contact, () => platform.random.fraction(), clock.now(), 1);

  const view = (): GroupView => {
    const waiting = signaling === 'up' && !placed;
    const status = waiting
      ? { signaling: 'down' as const, signalingReason: lookingForOthers }
      : { signaling, signalingReason };
    return { group, groupName: groupNameOf(group), ...status, members: swim.members() };
  };

  /** While the server is down, linked members introduce this tab to others. */
  const mayDial = () =>
    signaling === 'up' || (signaling === 'down' && placed && openLinks.length > 0);

  const views = new ViewPublisher(context, view);
  const barrier = new JoinBarrier(
    () => swim.members(),
    () => views.publishNow(),
  );
  const dialler = new MemberDialler(
    context,
    clock,
    () => !scope.isClosed && mayDial(),
    (peer) => {
      if (barrier.giveUp(peer)) barrier.check(placed);
    },
  );
  const prober = createProber(context, {
    group: () => group,
    swim,
    feed: (event) => feed(event),
    onForeign: (peer) => removePeer({ type: 'foreign', peer }),
  });

  const onViewChanged = (urgent: boolean) => {
    if (scope.isClosed) return;
    if (urgent) views.publishNow();
    else views.publishSoon();
  };

  const feed = (event: SwimEvent) => {
    if (scope.isClosed) return;
    const effects = swim.handle(event, clock.now());
    for (const effect of effects) if (effect.type !== 'changed') void perform(effect);
    const changes = effects.filter((effect) => effect.type === 'changed');
    if (changes.length > 0) onViewChanged(changes.some(({ urgent }) => urgent));
    barrier.check(placed);
  };

  const perform = (effect: Exclude<SwimEffect, { type: 'changed' }>): Promise<unknown> => {
    switch (effect.type) {
      case 'ping':
        return prober.ping(effect.target, effect.gossip, effect.all);
      case 'ping-req':
        return prober.pingReq(effect.target, effect.helpers);
      case 'unlink':
        return context.ask(networkContract, 'links', 'delete', { peer: effect.peer });
    }
  };

  const tick = () => {
    feed({ type: 'tick' });
    if (mayDial()) {
      for (const peer of swim.alive()) dialler.planner.onGossip(peer, clock.now());
      dialler.dialMore();
    }
  };

  const setSignaling = (state: Signaling, reason: string) => {
    signaling = state;
    signalingReason = reason.slice(0, 200);
    onViewChanged(true);
    // Without the server, no further member will be introduced.
    if (state !== 'up') barrier.open();
    dialler.dialMore();
  };

  const sendGoodbye = async (others: readonly PeerId[], moved: boolean) => {
    const request = moved ? { moved } : {};
    const send = (peer: PeerId) =>
      context.ask(membershipContract, 'members', 'delete', request, { peer, timeoutMs: 500 });
    await Promise.all(others.map(send));
  };

  const otherMembers = () =>
    swim
      .members()
      .slice(1)
      .map(({ peer }) => peer);

  const leave = async () => {
    if (signaling === 'none') return;
    const goodbye = sendGoodbye(otherMembers(), false);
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
      const behind = otherMembers().filter((peer) => !newMembers.has(peer));
      group = next;
      void sendGoodbye(behind, true);
      feed({ type: 'moved', stay: newMembers });
      dialler.reset();
    }
    const first = !placed || next !== self.group();
    group = next;
    for (const { peer } of members) if (peer !== self.peer) barrier.expect(peer);
    placed = true;
    publishNeighbourhood(neighbourhood);
    if (first) {
      const replaced = await context.ask(networkContract, 'group', 'replace', { group: next });
      if (!replaced.ok) platform.report('warning', 'The group could not be set', replaced.fault);
      const links = await context.ask(networkContract, 'links', 'query', {});
      if (scope.isClosed || group !== next) return;
      if (links.ok) onLinks(links.value.body.links);
      void platform.storage
        .write([{ table: 'meta', key: 'group', value: next }])
        .then((outcome) => {
          if (!outcome.ok)
            platform.report('warning', 'The group could not be saved', outcome.fault);
        });
    }
    dialler.planner.onWelcome(
      members.map(({ peer }) => peer),
      clock.now(),
    );
    onViewChanged(true);
    barrier.check(placed);
    dialler.dialMore();
  };

  const onLinks = (links: readonly PeerContact[]) => {
    openLinks = links.map(({ peer, identity, store: theirs }) => ({
      peer,
      identity,
      store: theirs,
    }));
    feed({ type: 'links', links: openLinks });
    planLinks();
  };

  /** Links to members of other groups do not count. */
  const planLinks = () => {
    dialler.planner.setLinks(
      new Set(openLinks.map(({ peer }) => peer).filter((peer) => !swim.isForeign(peer))),
    );
    dialler.dialMore();
  };

  const removePeer = (event: Extract<SwimEvent, { type: 'foreign' | 'goodbye' }>) => {
    feed(event);
    dialler.planner.remove(event.peer);
    planLinks();
  };

  return {
    contract: membershipContract,
    handlers: {
      probes: prober.handlers,
      members: {
        query: () => view(),
        lookup: async () => {
          await barrier.opened;
          return {};
        },
        delete: ({ moved }, call) => {
          if (call.local) return {};
          removePeer({ type: 'goodbye', peer: call.from, moved: moved === true });
          return {};
        },
      },
      unreached: {
        query: () => ({
          peers: dialler.planner.unreachable().filter((peer) => !swim.isMember(peer)).length,
        }),
      },
      offer: {
        replace: (offer) => {
          feed({ type: 'offer', offer });
          return {};
        },
      },
    },

    async start() {
      scope.defer(leave);
      const links = await context.ask(networkContract, 'links', 'query', {});
      if (scope.isClosed) return;
      if (!links.ok) {
        signaling = 'none';
        signalingReason = 'This tab runs alone.';
        barrier.open();
        return;
      }
      signaling = 'down';
      signalingReason = lookingForOthers;
      views.publishNow();
      const stored = await platform.storage.get('meta', 'group');
      if (scope.isClosed) return;
      const storedGroup =
        stored.ok && typeof stored.value === 'string' && isHex32(stored.value)
          ? groupId(stored.value)
          : null;
      context.watch(networkContract, 'links', (body) => onLinks(body.links));
      onLinks(links.value.body.links);
      scope.every(tickEveryMs, tick);
      tick();
      platform.directory.start(
        {
          network: self.network,
          peer: self.peer,
          identity: self.identity,
          store,
          // Read at every reconnection, so that a server that has lost its state can still
          // reassemble the group.
          get lastGroup() {
            return placed ? group : storedGroup;
          },
          prove: (challenge) => platform.signer.sign(challenge),
        },
        {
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
            if (!scope.isClosed) dialler.planner.onJoined(peer, clock.now());
          },
          left: (peer) => {
            if (scope.isClosed) return;
            dialler.planner.remove(peer);
            barrier.giveUp(peer);
            feed({ type: 'left', peer });
          },
          state: (state, reason) => {
            if (!scope.isClosed) setSignaling(state, reason);
          },
        },
      );
    },
  };
};
