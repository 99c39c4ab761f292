// The Transport port through the site's server, for peers that cannot connect over WebRTC. Links
// are encrypted from end to end, and last only as long as both peers' sockets.
import { hexOf } from '../../lib/bytes/bytes.ts';
import type { PeerId } from '../../lib/ids.ts';
import { failure, success, type Fault, type Outcome } from '../../lib/outcome.ts';
import { connectTimeoutMs } from '../../protocol/limits.ts';
import type { Cancel, Clock, Link, Random, Transport } from '../../platform/ports.ts';
import type { Obstacle } from '../../protocol/contracts/network.ts';
import {
  decodeRelayFrame,
  encodeRelayFrame,
  hasPayload,
  relayLinkIdBytes,
  type RelayFrame,
  type RelayNotice,
} from '../../protocol/signaling/relay.ts';
import type { BinaryPort } from '../server/directory-client.ts';
import { relayAfterMs } from './fallback-transport.ts';
import { exchangeKeys } from './key-exchange.ts';
import { RelayConnection } from './relay-connection.ts';
import { RelayLink } from './relay-link.ts';

export interface RelayTransportOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly socket: BinaryPort;
  /** Starts something that is to last for as long as any link is open. */
  readonly whileLinked?: () => Cancel;
}

const openMsMax = connectTimeoutMs - relayAfterMs;
/** In each direction, so that strangers' dials cannot prevent this tab's. */
const openingMax = 32;
/** So that one peer cannot take all of those, or all of the kernel's handshakes. */
const connectionsPerPeerMax = 8;

const serverIsDown = failure('unreachable', 'The server is unreachable, and so is its relay.');
const faults: Readonly<Record<RelayNotice | 'close', Fault>> = {
  close: { code: 'unreachable', message: 'The other tab closed the connection.' },
  gone: { code: 'unreachable', message: 'The other tab is offline.' },
  overloaded: { code: 'overloaded', message: 'The site’s relay is overloaded.' },
  quota: { code: 'overloaded', message: 'The site’s relay has used up its quota for now.' },
};

export class RelayTransport implements Transport {
  #started: { readonly self: PeerId; readonly onLink: (link: Link) => void } | undefined;
  /** By peer and link id. */
  readonly #connections = new Map<string, RelayConnection>();
  readonly #opening = { dialled: 0, inbound: 0 };
  #obstacle: Obstacle | null = null;
  #links = 0;
  #onLastLinkClosed: Cancel | undefined;

  constructor(private readonly options: RelayTransportOptions) {
    options.socket.listen({
      message: (bytes) => this.#receive(bytes),
      down: () => this.#endAll('', serverIsDown.fault),
    });
  }

  async start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>> {
    this.#started ??= { self, onLink };
    return success(undefined);
  }

  stop(): void {
    this.#started = undefined;
    this.#endAll('', { code: 'unreachable', message: 'This tab has closed its connections.' });
  }

  introduces(): boolean {
    return this.#started !== undefined && this.options.socket.isUp();
  }

  async dial(remote: PeerId): Promise<Outcome<Link>> {
    if (!this.introduces()) return serverIsDown;
    if (remote === this.#started?.self)
      return failure('unreachable', 'A tab cannot connect to itself.');
    if (this.#opening.dialled >= openingMax)
      return failure('overloaded', 'Too many connections are being opened.');
    const link = hexOf(this.options.random.bytes(relayLinkIdBytes));
    return this.#open(this.#connect(remote, link, true), remote, 'dialled');
  }

  /** Members introduce tabs only while the server is down. */
  async dialThrough(): Promise<Outcome<Link>> {
    return serverIsDown;
  }

  async answer(): Promise<Outcome<string>> {
    return failure('refused', 'The other tab connects only through the relay.');
  }

  obstacle(): Obstacle | null {
    return this.#obstacle;
  }

  #receive(bytes: Uint8Array): void {
    const frame = decodeRelayFrame(bytes);
    if (frame === undefined) return;
    const { kind, peer, link, payload } = frame;
    const connection = this.#connections.get(peer + link);
    if (kind === 'quota' && connection !== undefined) this.#obstacle = 'relay-quota';
    if (kind === 'gone') this.#endAll(peer, faults.gone);
    else if (!hasPayload(kind)) connection?.end(faults[kind]);
    else if (connection !== undefined) connection.push(payload, kind === 'bulk' ? kind : 'data');
    else if (kind === 'open' && this.#admits(peer)) void this.#accept(frame);
    else this.#post({ kind: 'close', peer, link });
  }

  #admits(peer: PeerId): boolean {
    return (
      this.#started !== undefined &&
      this.#opening.inbound < openingMax &&
      this.#connectionsTo(peer).length < connectionsPerPeerMax
    );
  }

  async #accept({ peer, link, payload }: Required<RelayFrame>): Promise<void> {
    const connection = this.#connect(peer, link, false);
    connection.push(payload);
    const opened = await this.#open(connection, peer, 'inbound');
    if (opened.ok) this.#started?.onLink(opened.value);
  }

  /** @param opens whether the next frame to be sent is the link's first */
  #connect(peer: PeerId, link: string, opens: boolean): RelayConnection {
    const connection = new RelayConnection(
      (payload, kind) => {
        this.#post({ kind: opens ? 'open' : kind, peer, link, payload });
        opens = false;
      },
      () => {
        this.#connections.delete(peer + link);
        this.#post({ kind: 'close', peer, link });
      },
    );
    this.#connections.set(peer + link, connection);
    return connection;
  }

  async #open(
    connection: RelayConnection,
    remote: PeerId,
    side: 'dialled' | 'inbound',
  ): Promise<Outcome<Link>> {
    this.#opening[side]++;
    const cancel = this.options.clock.after(openMsMax, () =>
      connection.end({ code: 'too-late', message: 'Connecting through the relay timed out.' }),
    );
    const ciphers = await exchangeKeys(connection, side === 'dialled').catch(() =>
      connection.end({ code: 'malformed', message: 'The key exchange through the relay failed.' }),
    );
    cancel();
    this.#opening[side]--;
    if (connection.fault !== undefined) return { ok: false, fault: connection.fault };
    this.#obstacle = null;
    const link = new RelayLink(connection, ciphers!, remote, side === 'dialled');
    if (this.#links++ === 0) this.#onLastLinkClosed = this.options.whileLinked?.();
    link.onClose(() => {
      if (--this.#links === 0) this.#onLastLinkClosed?.();
    });
    return success(link);
  }

  /** With '', those to all peers. */
  #connectionsTo(peer: PeerId | ''): RelayConnection[] {
    return [...this.#connections].flatMap(([key, one]) => (key.startsWith(peer) ? [one] : []));
  }

  #endAll(peer: PeerId | '', fault: Fault): void {
    for (const connection of this.#connectionsTo(peer)) connection.end(fault);
  }

  #post(frame: RelayFrame): void {
    this.options.socket.send(encodeRelayFrame(frame));
  }
}
