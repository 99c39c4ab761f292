// The network manager as a service: links, and the group that this tab is in. The manager itself carries all messages between tabs.
import * as v from 'valibot';
import { groupPeersMax, offerCharsMax } from '../../limits.ts';
import { contract, operation } from '../contract.ts';
import { amount, empty, groupIdSchema, identityIdSchema, listOf, peerIdSchema, storeIdSchema, text } from '../schemas.ts';

export const linkSchema = v.strictObject({
  peer: peerIdSchema,
  /** Proven by the handshake. */
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
  openedAt: amount,
  bytesIn: amount,
  bytesOut: amount,
});
export type LinkInfo = v.InferOutput<typeof linkSchema>;

/** The way that a link's packets take: within one network, directly over the internet, or through a TURN server. */
export const linkRoutes = ['local', 'internet', 'relay'] as const;
export type LinkRoute = (typeof linkRoutes)[number];

/**
 * Why two tabs that know of each other found no way to connect. The site names no STUN server; or it does and none answered, as when UDP is
 * blocked; or routers let nothing through and there is no TURN server; or there is one and it does not answer; or it does, so the problem
 * is at the other end.
 */
export const obstacles = ['no-stun', 'no-udp', 'no-turn', 'turn-silent', 'far-side'] as const;
export type Obstacle = (typeof obstacles)[number];

export const networkContract = contract({
  name: 'network',
  resources: {
    links: {
      /** Dials a peer and checks who it is. Answers once the link can be used, at once if there is one already. */
      insert: operation('local', v.strictObject({ peer: peerIdSchema }), linkSchema),
      delete: operation('local', v.strictObject({ peer: peerIdSchema }), empty),
      /** Links to all other peers are transient: at `linksMax`, the least recently used idle one makes room for a new link. */
      update: operation('local', v.strictObject({ members: v.array(peerIdSchema), bridgeEnds: v.array(peerIdSchema) }), empty),
      /** Closes the transient links that have been idle for `foreignLinkIdleMs`. */
      drop: operation('local', empty, empty),
      query: operation('local', empty, v.strictObject({ links: listOf(linkSchema, groupPeersMax * 4) })),
    },
    routes: {
      /** null for a link whose route is not known. `obstacle` is that of the last dial that found no way. */
      query: operation(
        'local',
        empty,
        v.strictObject({
          routes: listOf(v.strictObject({ peer: peerIdSchema, route: v.nullable(v.picklist(linkRoutes)) }), groupPeersMax * 4),
          obstacle: v.nullable(v.picklist(obstacles)),
        }),
      ),
    },
    transfers: {
      /**
       * For each of these peers, null if there is no link; else the ms since it was heard on the link (data counts if it said anything in
       * the last six seconds), and the ms since data came over it (null: never). Also, over all links together, the ms since data came, and
       * the best rate of the last minutes in bytes per second.
       */
      query: operation(
        'local',
        v.strictObject({ peers: listOf(peerIdSchema, groupPeersMax * 4) }),
        v.strictObject({
          links: listOf(v.nullable(v.strictObject({ heardMsAgo: amount, dataMsAgo: v.nullable(amount) })), groupPeersMax * 4),
          dataMsAgo: v.nullable(amount),
          best: amount,
        }),
      ),
    },
    /** The directory has placed this tab in a group, which self.group() returns from now on. */
    group: { replace: operation('local', v.strictObject({ group: groupIdSchema }), empty) },
    /** Members and bridges introduce tabs to each other when nobody else can. */
    introductions: {
      /** Whether this tab could carry something to that peer, over its own link or through one neighbour. */
      query: operation('member', v.strictObject({ peer: peerIdSchema }), v.strictObject({ reaches: v.boolean() })),
      /** An offer from `from` to `to`. `to` answers it; anybody else carries it there, but only if asked by `from` itself. */
      create: operation(
        'member',
        v.strictObject({ to: peerIdSchema, from: peerIdSchema, offer: text(offerCharsMax) }),
        v.strictObject({ answer: text(offerCharsMax) }),
      ),
    },
    clock: {
      /** Milliseconds on this tab's monotonic clock: the smallest device that another tab can use by its URI. */
      get: operation('member', empty, v.strictObject({ nowMs: amount })),
    },
  },
  publishes: {
    /** All open links, on every change. */
    links: v.strictObject({ links: listOf(linkSchema, groupPeersMax * 4) }),
  },
});
