// An RTCPeerConnection whose offer and answer are forwarded by other members, without PeerJS and
// its server. Each description includes all its candidates (no trickle ICE), so one message each
// way is enough.
import { hexOf } from '../../lib/bytes/bytes.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { offerCharsMax } from '../../protocol/limits.ts';
import type { Clock, Random } from '../../platform/ports.ts';
import type { RtcConnection } from './rtc-link.ts';

const controlLabel = 'lull-control';
/** The data plane uses the id below this one. */
const controlChannelId = 101;
/** An unresponsive STUN server must not delay the other candidates. */
const gatherMsMax = 1_500;
/** An honest tab only ever negotiates data channels. */
const otherMedia = /^m=(?!application )/m;

const invalidDescription = failure('malformed', 'The WebRTC session description is invalid.');

export class PeerSignaledConnection implements RtcConnection {
  readonly connectionId: string;
  readonly peerConnection: RTCPeerConnection;
  readonly dataChannel: RTCDataChannel;
  readonly #closeListeners: (() => void)[] = [];
  #open = true;

  /** @throws DOMException if the browser's connection limit is reached */
  constructor(
    private readonly clock: Clock,
    random: Random,
    config: RTCConfiguration,
  ) {
    this.connectionId = `carried_${hexOf(random.bytes(8))}`;
    this.peerConnection = new RTCPeerConnection(config);
    this.dataChannel = this.peerConnection.createDataChannel(controlLabel, {
      negotiated: true,
      id: controlChannelId,
      ordered: true,
    });
  }

  on(event: 'open' | 'close' | 'error', listener: () => void): void {
    if (event === 'close') this.#closeListeners.push(listener);
    else if (event === 'open') this.dataChannel.addEventListener('open', listener);
  }

  close(): void {
    if (!this.#open) return;
    this.#open = false;
    this.peerConnection.close();
    for (const listener of this.#closeListeners.splice(0)) listener();
  }

  async offer(): Promise<Outcome<string>> {
    await this.peerConnection.setLocalDescription();
    return this.#gatherLocalDescription();
  }

  async answer(offer: string): Promise<Outcome<string>> {
    if (!(await this.#setRemote('offer', offer))) return invalidDescription;
    await this.peerConnection.setLocalDescription();
    return this.#gatherLocalDescription();
  }

  async accept(answer: string): Promise<Outcome<void>> {
    return (await this.#setRemote('answer', answer)) ? success(undefined) : invalidDescription;
  }

  async #setRemote(type: 'offer' | 'answer', sdp: string): Promise<boolean> {
    if (sdp.length > offerCharsMax || otherMedia.test(sdp)) return false;
    try {
      await this.peerConnection.setRemoteDescription({ type, sdp });
      return true;
    } catch {
      return false;
    }
  }

  async #gatherLocalDescription(): Promise<Outcome<string>> {
    const { peerConnection } = this;
    await new Promise<void>((resolve) => {
      const check = () => {
        if (peerConnection.iceGatheringState === 'complete') resolve();
      };
      peerConnection.addEventListener('icegatheringstatechange', check);
      this.clock.after(gatherMsMax, resolve);
      check();
    });
    const sdp = peerConnection.localDescription?.sdp ?? '';
    return sdp === '' || sdp.length > offerCharsMax
      ? failure('unreachable', 'The browser could not create a usable WebRTC session description.')
      : success(sdp);
  }
}
