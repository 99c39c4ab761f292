// Contract of the network manager, which carries all messages between tabs: its links, and this
// tab's group.
import * as v from 'valibot';
import { groupPeersMax, offerCharsMax } from '../limits.ts';
import { contract, operation } from '../contract.ts';
import {
  amount,
  empty,
  groupIdSchema,
  identityIdSchema,
  listOf,
  peerIdSchema,
  storeIdSchema,
  text,
} from '../schemas.ts';

const linkSchema = v.strictObject({
  peer: peerIdSchema,
  /** Proven by the handshake. */
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
  binding: v.string(),
  openedAt: amount,
  bytesIn: amount,
  bytesOut: amount,
});
export type LinkInfo = v.InferOutput<typeof linkSchema>;

/**
 * A link's route: within one network, directly over the internet, through a TURN server, or through
 * the site's own.
 */
const linkRoutes = ['local', 'internet', 'relay', 'server'] as const;
export type LinkRoute = (typeof linkRoutes)[number];

/**
 * Why two tabs could not connect. 'no-stun': the site has no STUN server. 'no-udp': none responded,
 * as when UDP is blocked. 'no-turn': NAT traversal failed and there is no TURN server.
 * 'turn-silent': it does not respond. 'far-side': it does, so the problem is at the other end.
 * 'relay-quota': the site's own relay would help, but has used up its quota.
 */
export const obstacles = [
  'no-stun',
  'no-udp',
  'no-turn',
  'turn-silent',
  'far-side',
  'relay-quota',
] as const;
export type Obstacle = (typeof obstacles)[number];

export const networkContract = contract({
  name: 'network',
  operations: {
    /**
     * Dials and authenticates a peer. Replies once the link is usable, immediately if one exists.
     */
    connect: operation('links/insert', 'local', v.strictObject({ peer: peerIdSchema }), linkSchema),
    disconnect: operation('links/delete', 'local', v.strictObject({ peer: peerIdSchema }), empty),
    /**
     * Links to all other peers are on demand: at `linksMax`, the least recently used idle one is
     * evicted.
     */
    pinLinks: operation(
      'links/update',
      'local',
      v.strictObject({ members: v.array(peerIdSchema), bridgeEnds: v.array(peerIdSchema) }),
      empty,
    ),
    /**
     * Replaces stalled links, and closes on-demand ones that are idle for `foreignLinkIdleMs`.
     */
    pruneLinks: operation('links/drop', 'local', empty, empty),
    listLinks: operation(
      'links/query',
      'local',
      empty,
      v.strictObject({ links: listOf(linkSchema, groupPeersMax * 4) }),
    ),

    /** While it is off, there are no links, and none can be opened from either side. */
    switchTransport: operation(
      'transport/replace',
      'local',
      v.strictObject({ isOn: v.boolean() }),
      empty,
    ),

    /**
     * Null for a link whose route is unknown. `obstacle` is that of the last dial that found no
     * route.
     */
    listRoutes: operation(
      'routes/query',
      'local',
      empty,
      v.strictObject({
        routes: listOf(
          v.strictObject({ peer: peerIdSchema, route: v.nullable(v.picklist(linkRoutes)) }),
          groupPeersMax * 4,
        ),
        obstacle: v.nullable(v.picklist(obstacles)),
      }),
    ),

    /**
     * For each of these peers, null if there is no link; else the ms since its last message (data
     * counts if it sent any message in the last six seconds), and the ms since its last data
     * (null: never). Also, over all links, the ms since the last data, and the peak rate of the
     * last minutes in bytes per second.
     */
    getLinkActivity: operation(
      'transfers/query',
      'local',
      v.strictObject({ peers: listOf(peerIdSchema, groupPeersMax * 4) }),
      v.strictObject({
        links: listOf(
          v.nullable(v.strictObject({ heardMsAgo: amount, dataMsAgo: v.nullable(amount) })),
          groupPeersMax * 4,
        ),
        dataMsAgo: v.nullable(amount),
        best: amount,
      }),
    ),

    /** The directory has placed this tab in a group, which self.group() returns from now on. */
    setGroup: operation('group/replace', 'local', v.strictObject({ group: groupIdSchema }), empty),

    // Signaling through members and bridges, for when the server is unavailable.
    /**
     * Whether this tab could forward a message to that peer, over its own link or through one
     * neighbour.
     */
    canIntroduce: operation(
      'introductions/query',
      'member',
      v.strictObject({ peer: peerIdSchema }),
      v.strictObject({ reaches: v.boolean() }),
    ),
    /**
     * An offer from `from` to `to`. `to` answers it; any other peer forwards it, but only if it
     * comes from `from` itself.
     */
    introduce: operation(
      'introductions/create',
      'member',
      v.strictObject({ to: peerIdSchema, from: peerIdSchema, offer: text(offerCharsMax) }),
      v.strictObject({ answer: text(offerCharsMax) }),
    ),
  },
  publishes: {
    /** All open links, on every change. */
    links: v.strictObject({ links: listOf(linkSchema, groupPeersMax * 4) }),
    /** This tab has begun to send a request with buffers, or to receive buffers. */
    transfer: empty,
  },
});
