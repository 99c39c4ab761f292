// Admission control for WebSockets: checks the origin and the socket limits, pings open sockets and
// terminates those that do not respond.
import { STATUS_CODES, type IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocketServer } from 'ws';
import { forwardedFor, requestAddress, KeyedCounter } from '../client-address.ts';
import { relayFrameBytesMax } from '../../web/protocol/signaling/relay.ts';
import { GuardedSocket, type SocketEndpoint } from './guarded-socket.ts';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics, RefusalReason } from '../metrics.ts';

export interface SocketGateOptions {
  readonly limits: ServerLimits;
  readonly metrics: ServerMetrics;
  readonly nowMs: () => number;
  readonly proxyHops: number;
  /**
   * Origins of other sites that may connect. The server's own origin always may, and so may
   * programs that send no origin.
   */
  readonly origins: () => readonly string[];
  readonly report: (message: string) => void;
}

/** The same advice is logged at most this often. */
const logEveryMs = 600_000;
/** Each piece of an unfinished message costs memory, however small it is. */
const fragmentsMax = 256;
const readsPerFrameMax = 1_024;

export interface SocketHandler {
  readonly endpoint: SocketEndpoint;
  accept(socket: GuardedSocket, request: IncomingMessage, address: string): void;
}

export class SocketGate {
  readonly #sockets = new Map<GuardedSocket, SocketEndpoint>();
  readonly #perAddress = new KeyedCounter();
  readonly #servers: Readonly<Record<SocketEndpoint, WebSocketServer>>;
  readonly #pingTimer: NodeJS.Timeout;
  readonly #loggedAt = new Map<RefusalReason, number>();
  #closed = false;

  constructor(private readonly options: SocketGateOptions) {
    const { limits } = options;
    const server = (maxPayload: number) =>
      new WebSocketServer({
        noServer: true,
        clientTracking: false,
        perMessageDeflate: false,
        maxPayload,
        maxFragments: fragmentsMax,
        maxBufferedChunks: readsPerFrameMax,
      });
    this.#servers = {
      directory: server(relayFrameBytesMax),
      introductions: server(limits.introductionFrameBytesMax),
    };
    this.#pingTimer = setInterval(() => this.#ping(), limits.pingEveryMs);
    this.#pingTimer.unref();
  }

  count(endpoint: SocketEndpoint): number {
    let count = 0;
    for (const of of this.#sockets.values()) if (of === endpoint) count++;
    return count;
  }

  /**
   * Handles an upgrade request: the socket is passed to `handler`, or refused with an HTTP status.
   */
  upgrade(
    handler: SocketHandler | undefined,
    request: IncomingMessage,
    raw: Duplex,
    head: Buffer,
  ): void {
    raw.on('error', () => raw.destroy());
    const { limits, metrics } = this.options;
    const refuse = (status: number, reason: RefusalReason) => {
      metrics.refused(reason);
      this.#logAdvice(reason, request);
      raw.end(
        `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`,
        () => raw.destroy(),
      );
    };
    if (handler === undefined) return refuse(404, 'path');
    if (!this.#originAllowed(request)) return refuse(403, 'origin');
    if (this.#closed || this.#sockets.size >= limits.socketsMax)
      return refuse(503, 'sockets-total');
    const address = requestAddress(request, this.options.proxyHops);
    if (this.#perAddress.get(address) >= limits.socketsPerAddressMax)
      return refuse(429, 'sockets-address');
    // If the handshake is malformed, ws itself answers with 400 and never calls back.
    this.#servers[handler.endpoint].handleUpgrade(request, raw, head, (socket) => {
      const kind = handler.endpoint === 'directory' ? 'directory' : 'introduction';
      const guarded = new GuardedSocket(socket, {
        endpoint: handler.endpoint,
        frameRate: limits[`${kind}FrameRate`],
        textBytesMax: limits[`${kind}FrameBytesMax`],
        limits,
        metrics,
        nowMs: this.options.nowMs,
      });
      this.#sockets.set(guarded, handler.endpoint);
      this.#perAddress.increment(address);
      socket.on('close', () => {
        if (this.#sockets.delete(guarded)) this.#perAddress.decrement(address);
      });
      handler.accept(guarded, request, address);
    });
  }

  /** A WebSocket handshake arrives as a plain request if a proxy has dropped its Upgrade header. */
  checkForLostUpgrade(request: IncomingMessage): void {
    if (request.headers['sec-websocket-key'] === undefined) return;
    this.options.metrics.refused('no-upgrade');
    this.#logAdvice('no-upgrade', request);
  }

  /** Closes all sockets, and terminates those that do not respond within a second. */
  close(): void {
    this.#closed = true;
    clearInterval(this.#pingTimer);
    for (const socket of this.#sockets.keys()) socket.close(1001, 'the server is stopping');
  }

  #logAdvice(reason: RefusalReason, request: IncomingMessage): void {
    const { nowMs, report } = this.options;
    const advice = this.#closed ? undefined : this.#adviceOn(reason, request);
    if (advice === undefined || nowMs() - (this.#loggedAt.get(reason) ?? -Infinity) < logEveryMs)
      return;
    this.#loggedAt.set(reason, nowMs());
    report(advice);
  }

  /** What the operator can do about a refusal. */
  #adviceOn(reason: RefusalReason, request: IncomingMessage): string | undefined {
    const { headers } = request;
    const { limits, proxyHops } = this.options;
    if (reason === 'sockets-total')
      return `Refusing tabs: all ${limits.socketsMax} sockets are in use (two per tab). Raise SOCKETS_MAX to allow more.`;
    if (reason === 'sockets-address') {
      const advice = `Refusing tabs: one address has ${limits.socketsPerAddressMax} sockets. If a school or company shares it, raise SOCKETS_PER_ADDRESS_MAX.`;
      return forwardedFor(request).length > proxyHops
        ? `${advice} If it is that of your own proxy, start the server with TRUST_PROXY=${proxyHops + 1}.`
        : advice;
    }
    if (reason === 'no-upgrade')
      return 'A tab cannot join, because a proxy has dropped its Upgrade header. Make the proxy forward WebSockets.';
    if (reason === 'origin')
      return `Refused a page from ${originOf(headers.origin)}, because this site is ${originOf(`http://${headers.host}`)}. If both are yours, make the proxy preserve the Host header, or set ORIGINS.`;
    return undefined;
  }

  /** Only the host is compared, because a proxy in front may use https where we use http. */
  #originAllowed(request: IncomingMessage): boolean {
    const origin = request.headers.origin;
    const allowed = this.options.origins();
    if (origin === undefined || allowed.includes(origin) || allowed.includes('*')) return true;
    try {
      return new URL(origin).host === request.headers.host;
    } catch {
      return false;
    }
  }

  #ping(): void {
    for (const socket of this.#sockets.keys()) socket.ping();
  }
}

/** Safe to print: it has neither spaces nor control characters. */
function originOf(text: string | undefined): string {
  try {
    return new URL(text ?? '').origin.slice(0, 200);
  } catch {
    return 'an unknown site';
  }
}
