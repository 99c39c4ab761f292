// The Directory port over the signaling server's WebSocket
// (web/protocol/signaling/directory.ts). Its binary messages are the relay's.
//
//   waiting --delay--> opening --challenge, proof--> proving --welcome--> up
//      ^                  |                             |                 |
//      +------------------+------- closed, refused, silent too long ------+
import * as v from 'valibot';
import { backoffMs } from '../../lib/async/backoff.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import type { GroupId } from '../../lib/ids.ts';
import type {
  Cancel,
  Clock,
  Directory,
  DirectoryJoin,
  DirectoryListener,
  Neighbourhood,
  Random,
  TrackerListener,
  TrackerPort,
} from '../../platform/ports.ts';
import { wireVersion } from '../../protocol/limits.ts';
import {
  directoryBeatEveryMs,
  directoryFrameCharsMax,
  directoryFrameSchema,
  joinProofBytes,
  type DirectoryJoinMessage,
} from '../../protocol/signaling/directory.ts';
import {
  trackerConfirmationSchema,
  trackerFrameSchema,
  trackerQueryString,
  type TrackerRequest,
} from '../../protocol/signaling/tracker.ts';
import { unreachable } from '../../lib/unreachable.ts';

const frameSchema = v.variant('type', [
  directoryFrameSchema,
  trackerConfirmationSchema,
  trackerFrameSchema,
]);

const welcomeMsMax = 10_000;
const silenceMsMax = 3 * directoryBeatEveryMs;
/** A connection that lasted this long resets the backoff. */
const stableMs = 5_000;
/** More than the windows of all relayed links. A peer can acknowledge what is still unsent. */
const unsentBytesMax = 128 * 2 ** 20;

/** The part of a WebSocket that is used. Both the browser's and that of the `ws` package fit. */
export interface DirectorySocket {
  onmessage: ((event: { data: unknown }) => void) | null;
  onclose: (() => void) | null;
  onerror: (() => void) | null;
  binaryType?: string;
  readonly bufferedAmount?: number;
  send(data: string | Uint8Array<ArrayBuffer>): void;
  close(): void;
}

export interface BinaryListener {
  message(bytes: Uint8Array): void;
  /** Messages in either direction may have been lost. */
  down(): void;
}

/** The binary messages of the directory's socket. Those sent while it is not up are dropped. */
export interface BinaryPort {
  isUp(): boolean;
  send(bytes: Uint8Array<ArrayBuffer>): void;
  /** Sets the only listener. */
  listen(listener: BinaryListener): void;
}

export interface PeerDirectoryOptions {
  /** 'wss://host/directory' */
  readonly url: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly openSocket?: (url: string) => DirectorySocket;
  /** Called on every welcome, with the site version that the server is serving. */
  readonly onSite?: (version: string) => void;
  /** Called whenever a private site refuses this peer's network. */
  readonly onNotAdmitted?: () => void;
}

/** The directory on the server that `page` came from. */
export const directoryUrlOf = (page: URL) =>
  `${page.protocol === 'https:' ? 'wss' : 'ws'}://${page.host}/directory`;

const openWebSocket = (url: string): DirectorySocket => new WebSocket(url) as DirectorySocket;

export interface PeerDirectory extends Directory {
  readonly tracker: TrackerPort;
  readonly binary: BinaryPort;
  /**
   * Resolves once its socket has been requested. Browsers open the sockets to one host
   * sequentially, in request order.
   */
  readonly begun: Promise<void>;
  /**
   * Calls `listener` whenever an established connection is lost. Other sockets to the server are
   * then probably dead too, as after a change of this machine's address.
   */
  readonly onLost: (listener: () => void) => Cancel;
}

/**
 * Never throws or rejects. An unreachable, silent or misbehaving server is reported as a `state`,
 * and the connection is retried.
 */
export function peerDirectory({
  url,
  clock,
  random,
  openSocket = openWebSocket,
  onSite = () => undefined,
  onNotAdmitted = () => undefined,
}: PeerDirectoryOptions): PeerDirectory {
  let running: Connection | undefined;
  let tracker: TrackerListener | undefined;
  let binary: BinaryListener | undefined;
  let begin = () => {};
  const begun = new Promise<void>((resolve) => (begin = resolve));
  const lossListeners = new Set<() => void>();
  return {
    begun,
    onLost(listener) {
      lossListeners.add(listener);
      return () => void lossListeners.delete(listener);
    },
    tracker: {
      listen: (listener) => void (tracker = listener),
      send: (request) => running?.sendToTracker(request),
    },
    binary: {
      isUp: () => running?.isUp === true,
      listen: (listener) => void (binary = listener),
      send: (bytes) => running?.sendBinary(bytes),
    },
    start(join, listener) {
      running?.stop();
      running = new Connection(
        { url, clock, random, openSocket, onSite, onNotAdmitted },
        join,
        listener,
        () => tracker,
        () => lossListeners.forEach((run) => run()),
        () => binary,
      );
      running.open();
      begin();
    },
    stop() {
      running?.stop();
      running = undefined;
    },
  };
}

class Connection {
  #socket: DirectorySocket | undefined;
  #cancelTimer: Cancel = () => undefined;
  #failures = 0;
  #upSince: number | undefined;
  /** The last state reported, so that the listener receives only changes. */
  #lastReported: string | undefined;
  #group: GroupId | null;
  /** Whether the server confirmed the tracker on this socket. */
  #hasTracker = false;
  #stopped = false;

  constructor(
    private readonly options: Required<PeerDirectoryOptions>,
    private readonly join: DirectoryJoin,
    private readonly listener: DirectoryListener,
    private readonly tracker: () => TrackerListener | undefined,
    private readonly onLost: () => void,
    private readonly binary: () => BinaryListener | undefined,
  ) {
    this.#group = join.lastGroup;
  }

  open(): void {
    let socket: DirectorySocket;
    try {
      socket = this.options.openSocket(
        this.options.url + (this.tracker() === undefined ? '' : trackerQueryString),
      );
    } catch {
      // The browser blocks this address. Retry anyway, because the policy may change while the page
      // is open.
      return this.#retry('The server cannot be reached from this page.');
    }
    this.#socket = socket;
    socket.binaryType = 'arraybuffer';
    // Ignore events from an abandoned socket.
    const current = (run: () => void) => {
      if (this.#socket === socket) run();
    };
    socket.onmessage = ({ data }) => current(() => this.#receive(socket, data));
    socket.onclose = () => current(() => this.#retry('The server is unreachable. Retrying.'));
    socket.onerror = () => current(() => this.#retry('The server is unreachable. Retrying.'));
    this.#timer(welcomeMsMax, () => this.#retry('The server is not responding. Retrying.'));
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer();
    this.#drop();
  }

  sendToTracker(request: TrackerRequest): void {
    if (this.#hasTracker) this.#socket?.send(JSON.stringify(request));
  }

  get isUp(): boolean {
    return this.#socket !== undefined && this.#upSince !== undefined;
  }

  sendBinary(bytes: Uint8Array<ArrayBuffer>): void {
    if (!this.isUp) return;
    if ((this.#socket?.bufferedAmount ?? 0) <= unsentBytesMax) this.#socket?.send(bytes);
    else this.#retry('The connection to the server is overloaded. Retrying.');
  }

  #receive(socket: DirectorySocket, data: unknown): void {
    if (this.isUp && data instanceof ArrayBuffer) {
      // On a slow line, the heartbeats may be queued behind these.
      this.#watchSilence();
      return this.binary()?.message(new Uint8Array(data));
    }
    const frame = parseFrame(data);
    if (frame === undefined)
      return this.#retry('The server sent a message that this page does not understand.');
    if (this.#upSince !== undefined) this.#watchSilence();
    switch (frame.type) {
      case 'challenge':
        void this.#prove(socket, frame.nonce);
        return;
      case 'welcome':
        this.#upSince = this.options.clock.now();
        this.#group = frame.group;
        this.#watchSilence();
        this.#report('up', '');
        if (this.#stopped) return;
        this.options.onSite(frame.siteVersion);
        this.listener.welcome(
          frame.group,
          frame.members,
          frame.siteVersion,
          neighbourhoodOf(frame),
        );
        return this.tracker()?.state(this.#hasTracker);
      case 'tracker':
        this.#hasTracker = true;
        return;
      case 'elected':
      case 'rejected':
      case 'wake':
      case 'watched':
      case 'demand':
      case 'result':
        return this.tracker()?.frame(frame);
      case 'moved':
        if (this.#upSince === undefined) return;
        this.#group = frame.group;
        this.listener.moved(frame.group, frame.members, neighbourhoodOf(frame));
        return;
      case 'neighbours':
        if (this.#upSince !== undefined) this.listener.around(neighbourhoodOf(frame));
        return;
      case 'joined':
        if (this.#upSince !== undefined)
          this.listener.joined({ peer: frame.peer, store: frame.store });
        return;
      case 'left':
        if (this.#upSince !== undefined) this.listener.left(frame.peer);
        return;
      case 'beat':
        return;
      case 'refused':
        if (frame.code === 'private') this.options.onNotAdmitted();
        // Use the longest backoff, unless the refusal is temporary.
        if (frame.code !== 'overloaded' && frame.code !== 'too-late')
          this.#failures = Number.POSITIVE_INFINITY;
        return this.#retry(frame.message, 'refused');
      default:
        unreachable(frame);
    }
  }

  async #prove(socket: DirectorySocket, nonce: string): Promise<void> {
    const { network, peer, identity, store } = this.join;
    let signature: string;
    try {
      signature = hexOf(await this.join.prove(joinProofBytes(nonce, { network, peer, store })));
    } catch {
      if (this.#socket === socket)
        this.#retry('This browser could not sign with its identity key.');
      return;
    }
    if (this.#socket !== socket) return;
    // Rejoin the current group, not the initial one.
    const message: DirectoryJoinMessage = {
      type: 'join',
      v: wireVersion,
      network,
      peer,
      identity,
      store,
      lastGroup: this.#group,
      signature,
    };
    socket.send(JSON.stringify(message));
  }

  #watchSilence(): void {
    this.#timer(silenceMsMax, () => this.#retry('The server has stopped responding. Retrying.'));
  }

  #retry(reason: string, state: 'down' | 'refused' = 'down'): void {
    const { clock, random } = this.options;
    if (this.#upSince !== undefined) {
      if (clock.now() - this.#upSince >= stableMs) this.#failures = 0;
      this.onLost();
    }
    this.#upSince = undefined;
    this.#drop();
    const delay = backoffMs(++this.#failures, 250, 15_000);
    // Jitter, so that tabs do not all reconnect at the same moment after a server restart.
    this.#timer(delay * (0.5 + random.fraction() / 2), () => this.open());
    this.#report(state, reason);
  }

  #drop(): void {
    const socket = this.#socket;
    this.#socket = undefined;
    this.#hasTracker = false;
    this.tracker()?.state(false);
    this.binary()?.down();
    if (socket === undefined) return;
    socket.onmessage = null;
    socket.onclose = null;
    // `ws` throws errors that have no listener.
    socket.onerror = () => undefined;
    socket.close();
  }

  #report(state: 'up' | 'down' | 'refused', reason: string): void {
    if (this.#stopped || this.#lastReported === `${state} ${reason}`) return;
    this.#lastReported = `${state} ${reason}`;
    this.listener.state(state, reason);
  }

  /** One timer is enough, because each state waits for one thing. */
  #timer(ms: number, run: () => void): void {
    this.#cancelTimer();
    if (!this.#stopped) this.#cancelTimer = this.options.clock.after(ms, run);
  }
}

const neighbourhoodOf = ({ absorbed, neighbours }: Neighbourhood): Neighbourhood => ({
  absorbed,
  neighbours,
});

function parseFrame(data: unknown): v.InferOutput<typeof frameSchema> | undefined {
  if (typeof data !== 'string' || data.length > directoryFrameCharsMax) return undefined;
  try {
    const frame = v.safeParse(frameSchema, JSON.parse(data));
    return frame.success ? frame.output : undefined;
  } catch {
    return undefined;
  }
}
