// The I/O of SWIM's failure detector: sends pings and ping-reqs, and responds to those of other
// members. On the wire a ping is `probes query`, and a ping-req is `probes lookup`.
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import type { Handlers, ServiceContext } from '../../../platform/service.ts';
import type { Swim } from './swim.ts';
import type { SwimEvent, GossipPayload } from './swim-events.ts';

/**
 * How late an ack may arrive and still count, so that members on slow connections keep seeing each
 * other.
 */
const lateAckMsMax = 5_000;
/** An indirect ping must end before the member that requested it stops waiting. */
const indirectPingShare = 0.8;
/** Ping-reqs served concurrently; more are refused. */
const pingReqsMax = 32;

export interface ProberHost {
  group(): GroupId;
  readonly swim: Swim;
  feed(event: SwimEvent): void;
  /** The peer has replied that it is in another group. */
  onForeign(peer: PeerId): void;
}

const bodyOf = ({ rumours, seen, view }: GossipPayload) => ({ rumours: [...rumours], seen, view });

export function createProber(context: ServiceContext<typeof membershipContract>, host: ProberHost) {
  const { clock } = context.platform;
  const { self, scope } = context;
  let servedPingReqs = 0;

  /** `all` requests the target's full member list. */
  const ping = async (target: PeerId, gossip: GossipPayload, all: boolean): Promise<void> => {
    const sentAt = clock.now();
    const reportTimeout = async () => {
      const transfers = await context.ask(networkContract.getLinkActivity, {
        peers: [target],
      });
      if (scope.isClosed) return;
      const heardMsAgo = transfers.ok
        ? (transfers.value.body.links[0]?.heardMsAgo ?? Infinity)
        : Infinity;
      // The ack may be queued behind data that the target is sending, so any traffic from it
      // counts.
      host.feed({
        type: heardMsAgo < clock.now() - sentAt ? 'indirect-ack' : 'ping-timeout',
        target,
      });
    };
    let timedOut = false;
    const cancelTimeout = clock.after(host.swim.period.ms, () => {
      timedOut = true;
      void reportTimeout();
    });
    const request = { group: host.group(), ...bodyOf(gossip), ...(all ? { all } : {}) };
    const ack = await context.ask(membershipContract.probe, request, {
      peer: target,
      timeoutMs: lateAckMsMax,
    });
    cancelTimeout();
    if (scope.isClosed) return;
    if (!ack.ok && ack.fault.code === 'conflict') return host.onForeign(target);
    if (!ack.ok) return timedOut ? undefined : reportTimeout();
    return host.feed({ type: 'ack', target, rttMs: clock.now() - sentAt, gossip: ack.value.body });
  };

  /** Asks each of the `helpers` to ping the target. */
  const pingReq = async (target: PeerId, helpers: readonly PeerId[]): Promise<void> => {
    const pingThrough = async (peer: PeerId) => {
      const reply = await context.ask(
        membershipContract.probeIndirectly,
        { target },
        { peer, timeoutMs: 2 * host.swim.period.ms },
      );
      if (!scope.isClosed && reply.ok && reply.value.body.alive)
        host.feed({ type: 'indirect-ack', target });
    };
    await Promise.all(helpers.map(pingThrough));
  };

  const handlers: Pick<Handlers<typeof membershipContract>, 'probe' | 'probeIndirectly'> = {
    probe: ({ group, rumours, seen, view, all }, call) => {
      if (scope.isClosed) throw new FaultError('refused', 'This tab is leaving.');
      if (group !== host.group()) throw new FaultError('conflict', 'This tab is in another group.');
      const isNew = !host.swim.isMember(call.from);
      // The sender cannot claim another identity than its link has proved.
      const valid = rumours.filter(
        ({ peer, identity }) => peer !== call.from || identity === call.identity,
      );
      host.feed({ type: 'ping', from: call.from, gossip: { rumours: valid, seen, view } });
      return { group, ...bodyOf(host.swim.gossipFor(call.from, all === true || isNew)) };
    },
    probeIndirectly: async ({ target }, call) => {
      if (scope.isClosed || servedPingReqs >= pingReqsMax)
        throw new FaultError('overloaded', 'This tab is already serving too many indirect pings.');
      if (target === self.peer || target === call.from) return { alive: target === self.peer };
      servedPingReqs++;
      try {
        const request = { group: host.group(), ...bodyOf(host.swim.gossipFor(target, false)) };
        const ack = await context.ask(membershipContract.probe, request, {
          peer: target,
          timeoutMs: Math.round(indirectPingShare * host.swim.period.ms),
        });
        return { alive: ack.ok };
      } finally {
        servedPingReqs--;
      }
    },
  };

  return { ping, pingReq, handlers };
}
