// The Link port on two channels of one RTCPeerConnection, however it was signaled.
//
//   PendingLink: waiting for both channels  --- both open: RtcLink ---  closed, or timed out: a fault
import type { PeerId } from '../../lib/ids.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { connectTimeoutMs } from '../../protocol/limits.ts';
import type { Cancel, Clock, Link } from '../../platform/ports.ts';
import type { LinkRoute } from '../../protocol/contracts/network.ts';
import { routeOf } from './ice-route.ts';
import { RtcChannel } from './rtc-channel.ts';
import { bindingOf } from './sdp-binding.ts';

const dataLabel = 'lull-data';
/**
 * Higher than the ids that browsers assign by themselves (0 or 1 for the first), and lower than
 * Firefox's initial limit of 256 streams.
 */
const dataChannelId = 100;
/** Smaller than the kernel's largest control frame. No honest peer has a reason to ask for less. */
const messageBytesMin = 64 * 1024;
/**
 * ICE reports 'disconnected' about 5 s after the last packet, and may recover. Another 5 s later,
 * membership has declared the peer dead as well.
 */
const disconnectedMsMax = 5_000;

/** A connection that is being negotiated: the part of PeerJS's DataConnection that is used here. */
export interface RtcConnection {
  readonly connectionId: string;
  readonly peerConnection: RTCPeerConnection;
  /** The control plane, after the 'open' event. */
  readonly dataChannel: RTCDataChannel;
  on(event: 'open' | 'close' | 'error', listener: () => void): unknown;
  close(): void;
}

/** A connection whose channels are not both open yet. */
export class PendingLink {
  readonly outcome: Promise<Outcome<RtcLink>>;
  readonly connection: string;
  #settle: (outcome: Outcome<RtcLink>) => void = () => undefined;

  constructor(
    private readonly over: RtcConnection,
    readonly remote: PeerId,
    readonly dialled: boolean,
    clock: Clock,
  ) {
    this.connection = over.connectionId;
    const { peerConnection } = over;
    // Created immediately on both sides, so that neither can send before the other listens.
    const dataChannel = peerConnection.createDataChannel(dataLabel, {
      negotiated: true,
      id: dataChannelId,
      ordered: true,
    });
    let control: RtcChannel | undefined;
    let controlChannel: RTCDataChannel | undefined;
    let link: RtcLink | undefined;
    const overflow = () =>
      link === undefined
        ? this.fail(
            'overloaded',
            'The other tab sent too much data before the connection was open.',
          )
        : link.close();
    const data = new RtcChannel(dataChannel, overflow);
    const cancel = clock.after(connectTimeoutMs, () =>
      this.fail('too-late', 'Connecting to the other tab timed out.'),
    );
    this.outcome = new Promise<Outcome<RtcLink>>((resolve) => (this.#settle = resolve)).then(
      (outcome) => {
        cancel();
        return outcome;
      },
    );
    const check = () => {
      if (control === undefined || dataChannel.readyState !== 'open' || link !== undefined) return;
      // The channels may open before the signaling state is stable.
      if (peerConnection.signalingState !== 'stable') return;
      const binding = bindingOf(
        peerConnection.localDescription?.sdp ?? '',
        peerConnection.remoteDescription?.sdp ?? '',
      );
      const bytesMax = peerConnection.sctp?.maxMessageSize ?? messageBytesMin;
      if (binding === undefined || bytesMax < messageBytesMin) {
        this.fail('unreachable', 'The other tab’s WebRTC settings are incompatible with Lull.');
        return;
      }
      for (const plane of [control, data]) plane.limit(bytesMax);
      link = new RtcLink(
        over,
        [controlChannel!, dataChannel],
        remote,
        dialled,
        binding,
        control,
        data,
        clock,
      );
      this.#settle(success(link));
    };
    over.on('open', () => {
      // Takes over the channel. PeerJS's own listener only writes to the log.
      controlChannel = over.dataChannel;
      controlChannel.onmessage = null;
      control = new RtcChannel(controlChannel, overflow);
      check();
    });
    dataChannel.addEventListener('open', check);
    peerConnection.addEventListener('signalingstatechange', check);
    over.on('close', () =>
      this.#settle(failure('unreachable', 'The connection closed before it was open.')),
    );
    over.on('error', () =>
      this.fail('unreachable', 'No network route to the other tab was found.'),
    );
    peerConnection.addEventListener('connectionstatechange', () => {
      if (link === undefined && peerConnection.connectionState === 'failed')
        this.fail('unreachable', 'No network route to the other tab was found.');
    });
  }

  fail(code: 'unreachable' | 'too-late' | 'overloaded', message: string): void {
    this.#settle(failure(code, message));
    // After a success, the link is responsible for closing.
    void this.outcome.then((outcome) => {
      if (!outcome.ok) this.over.close();
    });
  }
}

export class RtcLink implements Link {
  readonly connection: string;
  closed = false;
  readonly #listeners: (() => void)[] = [];
  #cancelDisconnectTimer: Cancel | undefined;

  constructor(
    private readonly over: RtcConnection,
    channels: readonly RTCDataChannel[],
    readonly remote: PeerId,
    readonly dialled: boolean,
    readonly binding: Uint8Array,
    readonly control: RtcChannel,
    readonly data: RtcChannel,
    clock: Clock,
  ) {
    this.connection = over.connectionId;
    const { peerConnection } = over;
    const end = () => this.close();
    for (const channel of channels) {
      // 'closing' comes first if the other side has closed. Nothing we send gets through from then
      // on.
      channel.addEventListener('closing', end);
      channel.addEventListener('close', end);
    }
    over.on('close', end);
    peerConnection.addEventListener('connectionstatechange', () => {
      const state = peerConnection.connectionState;
      this.#cancelDisconnectTimer?.();
      this.#cancelDisconnectTimer = undefined;
      if (state === 'failed' || state === 'closed') end();
      else if (state === 'disconnected')
        this.#cancelDisconnectTimer = clock.after(disconnectedMsMax, end);
    });
  }

  route(): Promise<LinkRoute | null> {
    return this.closed ? Promise.resolve(null) : routeOf(this.over.peerConnection);
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.#cancelDisconnectTimer?.();
    this.control.finish();
    this.data.finish();
    this.over.close();
    for (const run of this.#listeners.splice(0)) queueMicrotask(run);
  }

  onClose(run: () => void): void {
    if (this.closed) queueMicrotask(run);
    else this.#listeners.push(run);
  }
}
