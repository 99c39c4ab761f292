// WebRTC signaling through an embedded PeerServer, which relays the offers, answers and ICE
// candidates of two tabs. In place of a WebSocket server it gets a facade that admits only
// authenticated ids, well-formed frames and sockets within their rate limits. Peer ids are public,
// so anyone could register one while its owner is offline and lock the owner out. The token must
// therefore be the owner's signature over the id (`introductionToken`).
import { EventEmitter } from 'node:events';
import type { IncomingMessage, Server } from 'node:http';
import express from 'express';
import { ExpressPeerServer } from 'peer';
import * as v from 'valibot';
import type { WebSocketServer } from 'ws';
import { isPeerId, peerBelongsTo, type PeerId } from '../../web/lib/ids.ts';
import {
  introductionProofBytes,
  parseIntroductionToken,
} from '../../web/protocol/signaling/directory.ts';
import { peerIdSchema } from '../../web/protocol/schemas.ts';
import type { GuardedSocket } from '../http/guarded-socket.ts';
import { isSignedBy } from '../verify-signature.ts';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics } from '../metrics.ts';
import type { ServerCluster } from '../cluster/server-cluster.ts';
import type { SocketHandler } from '../http/socket-gate.ts';
import { StoppableTimers } from './stoppable-timers.ts';
import { TokenBucket } from '../../web/lib/async/token-bucket.ts';

/** The path that PeerJS itself uses for `path: '/peerjs'`. */
export const introductionsPath = '/peerjs/peerjs';
const key = 'peerjs';
const payloadDepthMax = 8;

const frameSchema = v.variant('type', [
  v.object({ type: v.literal('HEARTBEAT') }),
  v.object({
    type: v.picklist(['OFFER', 'ANSWER', 'CANDIDATE']),
    dst: peerIdSchema,
    payload: v.record(v.string(), v.unknown()),
  }),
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
const openFrame = JSON.stringify({ type: 'OPEN' });

export class Introductions implements SocketHandler {
  readonly endpoint = 'introductions';
  readonly #facade = new EventEmitter();
  readonly #timers = new StoppableTimers();
  readonly #sockets = new Map<PeerId, PeerSocket>();
  readonly #absentBytes: TokenBucket;

  /**
   * @param server only passed on to PeerServer, which requires one but neither listens on it nor
   * answers its requests
   */
  constructor(
    server: Server,
    limits: ServerLimits,
    private readonly metrics: ServerMetrics,
    nowMs: () => number,
    report: (message: string) => void,
    /** undefined if the site has only this server. */
    private readonly others?: ServerCluster,
    /** On a private site: whether the directory has admitted the peer. */
    private readonly isAdmitted?: (peer: PeerId) => Promise<boolean>,
  ) {
    this.#absentBytes = new TokenBucket(limits.absentByteRate, nowMs);
    this.#timers.track(() => {
      const app = ExpressPeerServer(server, {
        path: '/peerjs',
        key,
        allow_discovery: false,
        // `SocketGate` enforces the limit, and peers on other servers must not count.
        concurrent_limit: Infinity,
        // A hidden tab's heartbeats come late or never. Our own pings detect dead sockets.
        alive_timeout: Infinity,
        createWebSocketServer: () => this.#facade as unknown as WebSocketServer,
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
    if (!isPeerId(id) || query.get('key') !== key)
      return this.#refuse(guarded, 'malformed', 'Invalid id or key');
    const peer = id as PeerId;
    const proof = parseIntroductionToken(token);
    if (
      proof === undefined ||
      !peerBelongsTo(peer, proof.identity) ||
      !isSignedBy(proof.identity, introductionProofBytes(peer), proof.signatureHex)
    ) {
      return this.#refuse(guarded, 'forged', 'The token is not valid for this id');
    }
    if (this.isAdmitted === undefined) return this.#serve(guarded, peer, request);
    void this.isAdmitted(peer).then((isAdmitted) => {
      if (!isAdmitted) this.#refuse(guarded, 'private', 'This peer has not joined');
      else if (guarded.open) this.#serve(guarded, peer, request);
    });
  }

  #serve(guarded: GuardedSocket, peer: PeerId, request: IncomingMessage): void {
    const socket = new PeerSocket(
      (text) => guarded.send(text),
      () => guarded.close(4001, 'the same peer reconnected'),
    );
    guarded.listen(
      (text) => this.#onFrame(peer, socket, guarded, text),
      () => {
        if (this.#unregister(peer, socket)) this.others?.broadcast({ kind: 'unreachable', peer });
      },
    );
    this.#register(peer, socket, request.url ?? '');
    this.others?.broadcast({ kind: 'reachable', peer });
  }

  #register(peer: PeerId, socket: PeerSocket, url: string): void {
    // The owner may reconnect before its old socket is seen to close. PeerServer must drop the old
    // socket first.
    const before = this.#sockets.get(peer);
    if (before !== undefined) {
      this.#unregister(peer, before);
      before.close();
    }
    this.#sockets.set(peer, socket);
    this.#facade.emit('connection', socket, { url });
  }

  /** False if another socket has replaced this one. */
  #unregister(peer: PeerId, socket: PeerSocket): boolean {
    if (this.#sockets.get(peer) !== socket) return false;
    this.#sockets.delete(peer);
    socket.emit('close');
    return true;
  }

  /** The peers connected to this server, for the cluster's snapshot. */
  localPeers(): PeerId[] {
    return [...this.#sockets]
      .filter(([, { server }]) => server === undefined)
      .map(([peer]) => peer);
  }

  /**
   * To PeerServer, a peer on another server is one more socket, so frames queued for an absent peer
   * are delivered there too.
   */
  onRemoteConnect(peer: PeerId, server: string): void {
    if (this.#sockets.get(peer)?.server === server) return;
    const send = (text: string) => {
      if (text !== openFrame && this.others?.forwardFrame(peer, text, server) !== true)
        this.#undeliverable(text);
    };
    this.#register(
      peer,
      new PeerSocket(send, () => undefined, server),
      `${introductionsPath}?key=${key}&id=${peer}&token=${server}`,
    );
  }

  onRemoteDisconnect(peer: PeerId, server: string): void {
    const socket = this.#sockets.get(peer);
    if (socket?.server === server) this.#unregister(peer, socket);
  }

  /** Delivers a frame from a peer on another server to a local peer. */
  onRemoteFrame(to: PeerId, text: string): void {
    const socket = this.#sockets.get(to);
    if (socket !== undefined && socket.server === undefined) socket.send(text);
    else this.#undeliverable(text);
  }

  /** Notifies the sender of an offer immediately that it was not delivered. */
  #undeliverable(text: string): void {
    const { type, src, dst } = JSON.parse(text) as { type: string; src: PeerId; dst: PeerId };
    if (type === 'OFFER')
      this.#sockets.get(src)?.send(JSON.stringify({ type: 'EXPIRE', src: dst, dst: src }));
  }

  /** Stops PeerServer's timers. The gate closes its sockets. */
  close(): void {
    this.#timers.stop();
  }

  #onFrame(from: PeerId, socket: PeerSocket, guarded: GuardedSocket, text: string): void {
    const frame = parseFrame(text);
    if (frame === undefined) return guarded.terminate('malformed');
    if (frame.type === 'LEAVE' && !this.#sockets.has(frame.dst)) return;
    if (
      frame.type !== 'HEARTBEAT' &&
      !this.#sockets.has(frame.dst) &&
      !this.#absentBytes.take(text.length)
    ) {
      // PeerServer would queue the frame for five seconds, but that quota is used up, so report it
      // as undelivered immediately.
      this.metrics.refused('absent');
      return socket.send(JSON.stringify({ type: 'EXPIRE', src: frame.dst, dst: from }));
    }
    socket.emit('message', text);
  }

  #refuse(guarded: GuardedSocket, reason: 'malformed' | 'forged' | 'private', msg: string): void {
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
  // Deep nesting makes PeerServer's JSON.stringify throw, and PeerServer then closes the
  // *receiver's* socket.
  return frame.success && withinDepth(value, payloadDepthMax) ? frame.output : undefined;
}

function withinDepth(value: unknown, left: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return left > 0 && Object.values(value).every((inner) => withinDepth(inner, left - 1));
}
