// Relays messages through a common neighbour to a peer without a direct link. The sender numbers
// and signs each frame, including the hashes of its buffers, so the neighbour can only forward or
// drop it. There is at most one hop: a neighbour forwards only frames that their author sent to it
// directly, and only to a peer that it has a link to.
import { equalBytes } from '../../lib/bytes/bytes.ts';
import { peerBelongsTo, type IdentityId, type PeerId } from '../../lib/ids.ts';
import { failure, type Fault } from '../../lib/outcome.ts';
import { parse } from '../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import {
  bodyBytesMax,
  callTimeoutMs,
  inlineBytesMax,
  relayBytesMax,
  relaySendersMax,
  relayTransferMsMax,
  relayWindowFrames,
} from '../../protocol/limits.ts';
import type { TrafficAllowance } from '../../lib/traffic-allowance.ts';
import type { Platform } from '../../platform/ports.ts';
import {
  relaySignedBytes,
  sealedSchema,
  type CallFrame,
  type RelayFrame,
} from '../../protocol/transport/frame.ts';
import type { Self } from '../../platform/service.ts';
import {
  lengthsOf,
  totalLengthOf,
  type RpcCalls,
  type SendHandle,
  type FrameCarrier,
} from './rpc-calls.ts';
import { ReplayWindow } from './replay-window.ts';
import type { LinkSession } from './link-session.ts';

/** A peer that is reached through `via`. */
export interface RelayCarrier extends FrameCarrier {
  readonly via: LinkSession;
}

interface SentFrame {
  readonly via: LinkSession;
  readonly to: PeerId;
  readonly failed: (fault: Fault) => void;
  readonly until: number;
}

export class Relay {
  #counter = 0;
  /** Frames that the neighbour may still refuse to forward, in send order. */
  readonly #sent = new Map<number, SentFrame>();
  #sweeping = false;
  readonly #windows = new Map<PeerId, ReplayWindow>();

  constructor(
    private readonly platform: Platform,
    private readonly self: Self,
    private readonly traffic: TrafficAllowance,
    private readonly calls: RpcCalls,
    private readonly linkTo: (peer: PeerId) => LinkSession | undefined,
  ) {}

  /** `identity` matters only for inbound frames. For sending, the peer id is enough. */
  carrier(peer: PeerId, via: LinkSession, identity: IdentityId): RelayCarrier {
    return {
      peer,
      identity,
      via,
      binding: 'msgpack',
      relayed: true,
      counters: via.counters,
      carry: (frame, buffers, failed, done) => this.#carry(peer, via, frame, buffers, failed, done),
    };
  }

  /** Handles a relay frame that arrived on `from`: delivers it to this tab, or forwards it. */
  receive(from: LinkSession, frame: RelayFrame, buffers: readonly Uint8Array[]): void {
    const refuse = (fault: Fault) =>
      void from.send({
        t: 'unrelayed',
        counter: frame.counter,
        code: fault.code,
        message: fault.message.slice(0, 300),
      });
    const bytes = totalLengthOf(buffers);
    if (bytes > relayBytesMax) return refuse(tooLarge);
    if (!from.relayFrames.take() || !from.relayBytes.take(bytes)) {
      return refuse({
        code: 'overloaded',
        message: 'The relaying tab has reached its rate limit for this tab.',
      });
    }
    if (frame.to === this.self.peer) {
      this.#open(from, frame, buffers).catch((error: unknown) =>
        this.platform.report('bug', 'opening a relayed frame threw', error),
      );
      return;
    }
    if (frame.from !== from.peer)
      return refuse({ code: 'refused', message: 'A message may be relayed only once.' });
    // Beyond the donor's limits, the sender of data must find another route.
    const isAllowed =
      totalLengthOf(buffers) <= inlineBytesMax ||
      (this.traffic.approve('upload').ok && this.traffic.approve('download').ok);
    const to = isAllowed ? this.linkTo(frame.to) : undefined;
    if (to === undefined) {
      from.withdrawNeighbour(frame.to);
      return refuse({
        code: 'unreachable',
        message: 'The relaying tab has no link to the destination.',
      });
    }
    to.carry(frame, buffers, refuse);
  }

  unrelayed(via: LinkSession, counter: number, fault: Fault): void {
    const sent = this.#sent.get(counter);
    if (sent?.via !== via) return;
    this.#sent.delete(counter);
    // Drop the route until the neighbour advertises it again, so that later messages take another.
    if (fault.code === 'unreachable') via.neighbours.delete(sent.to);
    sent.failed(fault);
  }

  #carry(
    to: PeerId,
    via: LinkSession,
    frame: CallFrame,
    buffers: readonly Uint8Array[],
    failed: (fault: Fault) => void,
    done?: () => void,
  ): SendHandle {
    if (totalLengthOf(buffers) > relayBytesMax) {
      failed(tooLarge);
      return { cancel: () => undefined };
    }
    let cancelled = false;
    let handle: SendHandle | undefined;
    const counter = ++this.#counter;
    const fail = (fault: Fault) => {
      if (this.#sent.delete(counter)) failed(fault);
    };
    const until =
      this.platform.clock.now() + (buffers.length === 0 ? callTimeoutMs : relayTransferMsMax);
    this.#sent.set(counter, { via, to, failed, until });
    this.#sweepLater();
    const seal = async () => {
      const hashes = await Promise.all(
        buffers.map((buffer) => this.platform.digest.sha256(buffer)),
      );
      const sealed = encodeWire({ frame, hashes });
      if (sealed.length > bodyBytesMax)
        return fail(
          failure(
            'too-large',
            `A message may have at most ${bodyBytesMax} bytes, excluding its buffers.`,
          ).fault,
        );
      const address = { to, from: this.self.peer, counter, sealed };
      const signature = await this.platform.signer.sign(
        relaySignedBytes(this.self.network, address),
      );
      if (cancelled) return;
      handle = via.carry(
        {
          t: 'relay',
          ...address,
          identity: this.self.identity,
          signature,
          buffers: lengthsOf(buffers),
        },
        buffers,
        fail,
        done,
      );
    };
    seal().catch((error: unknown) =>
      fail(
        failure(
          'malformed',
          `The message cannot be encoded: ${error instanceof Error ? error.message : String(error)}`,
        ).fault,
      ),
    );
    return {
      cancel: () => {
        cancelled = true;
        this.#sent.delete(counter);
        handle?.cancel();
      },
    };
  }

  /** One timer for all frames: a timer for each would retain its buffers until it fires. */
  #sweepLater(): void {
    if (this.#sweeping) return;
    this.#sweeping = true;
    this.platform.clock.after(callTimeoutMs, () => {
      this.#sweeping = false;
      const now = this.platform.clock.now();
      for (const [counter, { until }] of this.#sent) if (until <= now) this.#sent.delete(counter);
      if (this.#sent.size > 0) this.#sweepLater();
    });
  }

  async #open(via: LinkSession, frame: RelayFrame, buffers: readonly Uint8Array[]): Promise<void> {
    const drop = (reason: string) =>
      this.platform.report('warning', `A relayed message was dropped: ${reason}.`);
    if (frame.from === this.self.peer || !peerBelongsTo(frame.from, frame.identity))
      return drop('its sender is not who it claims to be');
    if (
      !(await this.platform.signer.verify(
        frame.identity,
        relaySignedBytes(this.self.network, frame),
        frame.signature,
      ))
    ) {
      return drop('its signature is invalid');
    }
    const parsed = parse(sealedSchema, decodeWire(frame.sealed));
    if (!parsed.success) return drop('it cannot be parsed');
    const { frame: inner, hashes } = parsed.output;
    const lengths = ('buffers' in inner ? inner.buffers : undefined) ?? [];
    const fits =
      lengths.length === buffers.length &&
      hashes.length === buffers.length &&
      buffers.every((buffer, i) => buffer.length === lengths[i]);
    if (!fits) return drop('its buffers do not match the listed lengths');
    const found = await Promise.all(buffers.map((buffer) => this.platform.digest.sha256(buffer)));
    if (!found.every((hash, i) => equalBytes(hash, hashes[i]!)))
      return drop('its buffers were changed in transit');
    const window = this.#windowOf(frame.from);
    if (window === undefined) return drop('too many peers send through relays');
    if (!window.accept(frame.counter)) return drop('it is a replay');
    this.calls.begin(inner, this.carrier(frame.from, via, frame.identity))?.arrived(buffers);
  }

  /** Windows are never evicted, or old frames could be replayed. */
  #windowOf(peer: PeerId): ReplayWindow | undefined {
    let window = this.#windows.get(peer);
    if (window === undefined && this.#windows.size < relaySendersMax) {
      window = new ReplayWindow(relayWindowFrames);
      this.#windows.set(peer, window);
    }
    return window;
  }
}

const tooLarge: Fault = {
  code: 'too-large',
  message: `A relayed message may have at most ${relayBytesMax} bytes of buffers.`,
};
