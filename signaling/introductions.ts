// WebRTC signaling through an embedded PeerServer, which relays the offers, answers and ICE candidates of two tabs. In place of a WebSocket server it gets a facade that admits only authenticated ids, well-formed frames and sockets within their rate limits.
// Peer ids are public, so anyone could register one while its owner is offline and lock the owner out. The token must therefore be the owner's signature over the id (`introductionToken`).
import { EventEmitter } from 'node:events';
import type { IncomingMessage, Server } from 'node:http';
import express from 'express';
import { ExpressPeerServer } from 'peer';
import * as v from 'valibot';
import type { WebSocketServer } from 'ws';
import { isPeerId, peerBelongsTo, type PeerId } from '../web/kernel/lib/ids.ts';
import { introductionProofBytes, parseIntroductionToken } from '../web/kernel/protocol/directory.ts';
import { peerIdSchema } from '../web/kernel/protocol/schemas.ts';
import type { GuardedSocket } from './guarded-socket.ts';
import { provenBy } from './identity-proof.ts';
import type { Limits } from './limits.ts';
import type { Metrics } from './metrics.ts';
import type { OtherServers } from './other-servers.ts';
import type { SocketDoor } from './socket-gate.ts';
import { StoppableTimers } from './stoppable-timers.ts';
import { TokenBucket } from '../web/kernel/lib/token-bucket.ts';

/** The path that PeerJS itself uses for `path: '/peerjs'`. */
export const introductionsPath = '/peerjs/peerjs';
const key = 'peerjs';
const payloadDepthMax = 8;

const frameSchema = v.variant('type', [
  v.object({ type: v.literal('HEARTBEAT') }),
  v.object({ type: v.picklist(['OFFER', 'ANSWER', 'CANDIDATE']), dst: peerIdSchema, payload: v.record(v.string(), v.unknown()) }),
  v.object({ type: v.literal('LEAVE'), dst: peerIdSchema }),
]);

/** The part of a WebSocket that PeerServer uses. */
class PeerSocket extends EventEmitter {
  constructor(
    readonly send: (data: string) => void,
    readonly close: () => void,
    /** The id of the server that holds the peer's real socket; undefined for this server. */
    readonly server?: string,
  ) {
    super();
  }
}

/** PeerServer's first frame on every socket. */
const welcome = JSON.stringify({ type: 'OPEN' });

export class Introductions implements SocketDoor {
  readonly endpoint = 'introductions';
  readonly #front = new EventEmitter();
  readonly #timers = new StoppableTimers();
  readonly #present = new Map<PeerId, PeerSocket>();
  readonly #absentBytes: TokenBucket;

  /** @param server only passed on to PeerServer, which requires one but neither listens on it nor answers its requests */
  constructor(
    server: Server,
    limits: Limits,
    private readonly metrics: Metrics,
    nowMs: () => number,
    report: (message: string) => void,
    /** undefined if the site has only this server. */
    private readonly others?: OtherServers,
  ) {
    this.#absentBytes = new TokenBucket(limits.absentByteRate, nowMs);
    this.#timers.hold(() => {
      const app = ExpressPeerServer(server, {
        path: '/peerjs',
        key,
        allow_discovery: false,
        // `SocketGate` enforces the limit, and peers on other servers must not count.
        concurrent_limit: Infinity,
        // A hidden tab's heartbeats come late or never. Our own pings detect dead sockets.
        alive_timeout: Infinity,
        createWebSocketServer: () => this.#front as unknown as WebSocketServer,
      });
      // Without a listener, one bad frame would end the process.
      app.on('error', (error: Error) => report(`PeerServer: ${error.message}`));
      // PeerServer starts only when it is mounted.
      express().use(app);
    });
  }

  accept(guarded: GuardedSocket, request: IncomingMessage): void {
    const query = new URL(request.url ?? '', 'http://localhost').searchParams;
    const id = query.get('id') ?? '';
    const token = query.get('token') ?? '';
    if (!isPeerId(id) || query.get('key') !== key) return this.#turnAway(guarded, 'malformed', 'Invalid id or key');
    const peer = id as PeerId;
    const proof = parseIntroductionToken(token);
    if (
      proof === undefined ||
      !peerBelongsTo(peer, proof.identity) ||
      !provenBy(proof.identity, introductionProofBytes(peer), proof.signatureHex)
    ) {
      return this.#turnAway(guarded, 'forged', 'The token is not valid for this id');
    }
    const socket = new PeerSocket(
      (text) => guarded.send(text),
      () => guarded.close(4001, 'the same peer reconnected'),
    );
    guarded.listen(
      (text) => this.#frame(peer, socket, guarded, text),
      () => {
        if (this.#forget(peer, socket)) this.others?.say({ kind: 'unreachable', peer });
      },
    );
    this.#enter(peer, socket, request.url ?? '');
    this.others?.say({ kind: 'reachable', peer });
  }

  #enter(peer: PeerId, socket: PeerSocket, url: string): void {
    // The owner may reconnect before its old socket is seen to close. PeerServer must drop the old socket first.
    const before = this.#present.get(peer);
    if (before !== undefined) {
      this.#forget(peer, before);
      before.close();
    }
    this.#present.set(peer, socket);
    this.#front.emit('connection', socket, { url });
  }

  /** False if another socket has replaced this one. */
  #forget(peer: PeerId, socket: PeerSocket): boolean {
    if (this.#present.get(peer) !== socket) return false;
    this.#present.delete(peer);
    socket.emit('close');
    return true;
  }

  /** The peers connected to this server, for the cluster's snapshot. */
  mine(): PeerId[] {
    return [...this.#present].filter(([, { server }]) => server === undefined).map(([peer]) => peer);
  }

  /** To PeerServer, a peer on another server is one more socket, so frames queued for an absent peer are delivered there too. */
  reachableElsewhere(peer: PeerId, server: string): void {
    if (this.#present.get(peer)?.server === server) return;
    const send = (text: string) => {
      if (text !== welcome && this.others?.carry(peer, text, server) !== true) this.#undeliverable(text);
    };
    this.#enter(peer, new PeerSocket(send, () => undefined, server), `${introductionsPath}?key=${key}&id=${peer}&token=${server}`);
  }

  unreachableElsewhere(peer: PeerId, server: string): void {
    const socket = this.#present.get(peer);
    if (socket?.server === server) this.#forget(peer, socket);
  }

  /** Delivers a frame from a peer on another server to a local peer. */
  frameFromElsewhere(to: PeerId, text: string): void {
    const socket = this.#present.get(to);
    if (socket !== undefined && socket.server === undefined) socket.send(text);
    else this.#undeliverable(text);
  }

  /** Notifies the sender of an offer immediately that it was not delivered. */
  #undeliverable(text: string): void {
    const { type, src, dst } = JSON.parse(text) as { type: string; src: PeerId; dst: PeerId };
    if (type === 'OFFER') this.#present.get(src)?.send(JSON.stringify({ type: 'EXPIRE', src: dst, dst: src }));
  }

  /** Stops PeerServer's timers. The gate closes its sockets. */
  close(): void {
    this.#timers.stop();
  }

  #frame(from: PeerId, socket: PeerSocket, guarded: GuardedSocket, text: string): void {
    const frame = parseFrame(text);
    if (frame === undefined) return guarded.cut('malformed');
    if (frame.type === 'LEAVE' && !this.#present.has(frame.dst)) return;
    if (frame.type !== 'HEARTBEAT' && !this.#present.has(frame.dst) && !this.#absentBytes.take(text.length)) {
      // PeerServer would queue the frame for five seconds, but that quota is used up, so report it as undelivered immediately.
      this.metrics.refused('absent');
      return socket.send(JSON.stringify({ type: 'EXPIRE', src: frame.dst, dst: from }));
    }
    socket.emit('message', text);
  }

  #turnAway(guarded: GuardedSocket, reason: 'malformed' | 'forged', msg: string): void {
    this.metrics.refused(reason);
    guarded.send(JSON.stringify({ type: 'ERROR', payload: { msg } }));
    guarded.close(4000, reason);
  }
}

function parseFrame(text: string): v.InferOutput<typeof frameSchema> | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  const frame = v.safeParse(frameSchema, value);
  // Deep nesting makes PeerServer's JSON.stringify throw, and PeerServer then closes the *receiver's* socket.
  return frame.success && withinDepth(value, payloadDepthMax) ? frame.output : undefined;
}

function withinDepth(value: unknown, left: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return left > 0 && Object.values(value).every((inner) => withinDepth(inner, left - 1));
}
