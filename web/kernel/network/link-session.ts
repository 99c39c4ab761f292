// One authenticated link: frames on the control channel, larger buffers on the data channel. A
// protocol violation closes the link with a reason and has no other effect.
//
//     open --another link is preferred--> retiring --idle--> closed
//       \--- bye, protocol error, flood, link closed ---------^
import * as v from 'valibot';
import type { IdentityId, PeerId, StoreId } from '../../lib/ids.ts';
import { totalLength } from '../../lib/bytes/buffer-list.ts';
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { failure, type Fault } from '../../lib/outcome.ts';
import { parse } from '../../lib/encoding/fast-validate.ts';
import type { TrafficAllowance } from '../../lib/traffic-allowance.ts';
import { TokenBucket } from '../../lib/async/token-bucket.ts';
import {
  bufferBytesMax,
  byeGraceMs,
  dataChunkBytesMin,
  framesPerLinkBurstMax,
  framesPerLinkPerSecondMax,
  heardLinkStalledMsMax,
  inlineBytesMax,
  linkStalledMsMax,
  relayBytesMax,
  relayBytesPerSecondMax,
  relayFramesPerSecondMax,
  relayTransferMsMax,
  retireEveryMs,
  retireMsMax,
} from '../../protocol/limits.ts';
import type { Link, Platform } from '../../platform/ports.ts';
import {
  frameSchema,
  neighboursMax,
  type CallFrame,
  type Frame,
  type RelayFrame,
} from '../../protocol/transport/frame.ts';
import type { Bye, ByeCode } from '../../protocol/transport/hello.ts';
import { natural, positive } from '../../protocol/schemas.ts';
import type { Binding } from './binding.ts';
import type {
  RpcCalls,
  SendHandle,
  FrameCarrier,
  IncomingFrame,
  TransferCounters,
} from './rpc-calls.ts';
import { ControlPlane } from './control-plane.ts';
import type { AuthenticatedLink } from './handshake.ts';
import { InboundData, type InboundBudget } from './inbound-data.ts';
import type { InboundRate } from './inbound-rate.ts';
import { OutboundData } from './outbound-data.ts';
import { progressBytesPerMsMin } from './stall-timeout.ts';

/**
 * For this long after its last control message, incoming data counts as a sign of life, because the
 * peer's messages may be queued behind it.
 */
const dataProvesLivenessMs = 6_000;
/** The server's relay may slow a link at any time, and only a whole chunk counts as progress. */
const fallbackChunkBytes = 16 * 1024;

/** Why a link closed. It is empty if this tab chose to close the link. */
export interface LinkEnd {
  /** The remote peer's bye. */
  readonly bye?: Bye;
  /** A local error. */
  readonly broken?: string;
  /** The connection closed without a bye. */
  readonly lost?: true;
}

/** What a session needs from the manager. */
export interface LinkSessionHost {
  readonly platform: Platform;
  readonly calls: RpcCalls;
  readonly budget: InboundBudget;
  readonly rate: InboundRate;
  readonly traffic: TrafficAllowance;
  closed(session: LinkSession, reason: LinkEnd): void;
  /** A relay frame and its buffers have arrived. */
  relay(session: LinkSession, frame: RelayFrame, buffers: readonly Uint8Array[]): void;
  unrelayed(session: LinkSession, counter: number, fault: Fault): void;
}

export class LinkSession implements FrameCarrier {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
  readonly binding: string;
  readonly relayed = false;
  readonly openedAt: number;
  readonly openedAtWall: number;
  readonly relayFrames: TokenBucket;
  readonly relayBytes: TokenBucket;
  bytesIn = 0;
  bytesOut = 0;
  #dataIn = 0;
  #dataInAcknowledged = 0;
  #dataOut = 0;
  /** When the last control message and the last data arrived, on this tab's clock. */
  #heardAt: number;
  /** How much had left the channels at the last sample, and since when more has been waiting. */
  #drained: { readonly bytes: number; readonly at: number } | undefined;
  /** The first of the consecutive samples at which the peer had been heard recently. */
  #heardSince = Infinity;
  #dataAt = -Infinity;
  #usedAt: number;
  readonly counters: TransferCounters = {
    enqueued: () => this.#dataOut,
    sent: () => this.#dataOut - this.link.data.bufferedBytes(),
    received: () => this.#dataIn,
  };
  /** The peers that the remote peer can relay to. */
  readonly neighbours = new Set<PeerId>();
  /** The neighbours last advertised to the remote peer. The set is shared with other sessions. */
  #advertised: ReadonlySet<PeerId> = noPeers;
  #state: 'open' | 'retiring' | 'closed' = 'open';
  #nextTransfer = 1;
  readonly #control: ControlPlane;
  /** Created lazily, because most links carry no buffers. */
  #outboundData: OutboundData | undefined;
  readonly #inbound: InboundData;
  readonly #incoming = new Map<number, IncomingFrame>();
  readonly #frames: TokenBucket;

  constructor(
    private readonly host: LinkSessionHost,
    readonly link: Link,
    proven: AuthenticatedLink,
    private readonly codec: Binding,
  ) {
    const { clock } = host.platform;
    this.peer = proven.peer;
    this.identity = proven.identity;
    this.store = proven.store;
    this.binding = codec.name;
    this.openedAt = this.#heardAt = this.#usedAt = clock.now();
    this.openedAtWall = clock.wall();
    const nowMs = () => clock.now();
    this.#frames = new TokenBucket(
      { perSecond: framesPerLinkPerSecondMax, burst: framesPerLinkBurstMax },
      nowMs,
    );
    this.relayFrames = new TokenBucket(
      { perSecond: relayFramesPerSecondMax, burst: 2 * relayFramesPerSecondMax },
      nowMs,
    );
    this.relayBytes = new TokenBucket(
      { perSecond: relayBytesPerSecondMax, burst: relayBytesMax },
      nowMs,
    );
    const garbage = (reason: string) => this.#onProtocolError(reason);
    this.#control = new ControlPlane(link.control, {
      message: (payload) => this.#receive(payload),
      garbage,
    });
    this.#inbound = new InboundData(host.budget, garbage);
    link.onClose(() => this.#end({ lost: true }));
  }

  /** Starts receiving, beginning with the messages buffered since the handshake. */
  listen(proven: AuthenticatedLink): void {
    const { clock } = this.host.platform;
    proven.listen(
      (message) => {
        this.#countIn(message.length);
        this.#heardAt = clock.now();
        if (this.#state !== 'closed') this.#control.receive(message);
      },
      (message) => {
        this.#countIn(message.length);
        this.#dataIn += message.length;
        this.#dataAt = clock.now();
        this.host.rate.add(message.length);
        if (this.#state === 'closed') return;
        if (message.length >= dataChunkBytesMin) {
          this.#dataInAcknowledged += message.length;
          this.send({ t: 'ack', bytes: this.#dataInAcknowledged });
        }
        this.#inbound.receive(message);
      },
    );
  }

  #countIn(bytes: number): void {
    this.bytesIn += bytes;
    this.host.traffic.count('download', bytes);
  }

  #countOut(bytes: number): void {
    this.bytesOut += bytes;
    this.host.traffic.count('upload', bytes);
  }

  get unsentBytes(): number {
    return this.#outboundData?.unsentBytes ?? 0;
  }

  /** protocol/contracts/network.ts, transfers. */
  lastActivity(): { heardMsAgo: number; dataMsAgo: number | null } {
    const now = this.host.platform.clock.now();
    const [heardMsAgo, dataMsAgo] = [now - this.#heardAt, now - this.#dataAt];
    // A browser keeps draining its channel even if the page is frozen.
    const isHeard = heardMsAgo <= dataProvesLivenessMs;
    return {
      heardMsAgo: isHeard ? Math.min(heardMsAgo, dataMsAgo) : heardMsAgo,
      dataMsAgo: dataMsAgo === Infinity ? null : dataMsAgo,
    };
  }

  /** When the link last carried anything but routing updates. */
  get usedAt(): number {
    return Math.max(this.#usedAt, this.#dataAt);
  }

  /** Whether closing the link would interrupt a call or a transfer. */
  get busy(): boolean {
    return (
      this.host.calls.uses(this) ||
      this.#outboundData?.idle === false ||
      this.#incoming.size > 0 ||
      this.link.data.bufferedBytes() > 0
    );
  }

  /**
   * Whether queued bytes move, judged by the calls so far. A route may drop all large packets, and
   * Node's SCTP stack can lose its retransmission timer. 'suspect': the peer may just be frozen.
   */
  sampleProgress(): 'moving' | 'suspect' | 'stalled' {
    const now = this.host.platform.clock.now();
    const buffered = this.link.control.bufferedBytes() + this.link.data.bufferedBytes();
    // That stack buffers more than a send window, so only acknowledgements show that data moves.
    const acknowledged = this.#outboundData?.awaitsAckAfter;
    const bytes = acknowledged ?? this.#control.writtenBytes + this.#dataOut - buffered;
    if (buffered === 0 && acknowledged === undefined) this.#drained = undefined;
    else if (bytes !== this.#drained?.bytes) this.#drained = { bytes, at: now };
    const isHeard = now - this.#heardAt <= dataProvesLivenessMs;
    this.#heardSince = isHeard ? Math.min(this.#heardSince, now) : Infinity;
    const stalledSince = this.#drained?.at ?? now;
    if (now - stalledSince < heardLinkStalledMsMax) return 'moving';
    return now - stalledSince >= linkStalledMsMax ||
      now - Math.max(stalledSince, this.#heardSince) >= heardLinkStalledMsMax
      ? 'stalled'
      : 'suspect';
  }

  get open(): boolean {
    return this.#state !== 'closed';
  }

  carry(
    frame: CallFrame | RelayFrame,
    buffers: readonly Uint8Array[],
    failed: (fault: Fault) => void,
    done: () => void = ignore,
  ): SendHandle {
    const nothing = { cancel: ignore };
    const bytes = totalLength(buffers);
    const transfer = bytes > inlineBytesMax ? this.#takeTransfer() : undefined;
    const inline = bytes > 0 && transfer === undefined ? concatBytes(buffers) : undefined;
    // Both are set, because a relayed frame still has those of the link on which it arrived.
    const fault = this.send(
      bytes > 0 && 'buffers' in frame ? { ...frame, transfer, inline } : frame,
    );
    if (fault !== undefined) {
      failed(fault);
      return nothing;
    }
    if (inline !== undefined) done();
    if (transfer === undefined) return nothing;
    this.#outbound().stream(transfer, buffers, done);
    return {
      cancel: () => {
        if (this.#outboundData?.stop(transfer) === true) this.send({ t: 'abort', transfer });
      },
    };
  }

  /** Sends one frame. Returns a fault if that is not possible. */
  send(frame: Frame): Fault | undefined {
    if (this.#state === 'closed')
      return failure('unreachable', 'The link to the other tab is closed.').fault;
    let bytes: Uint8Array;
    try {
      bytes = this.codec.encode(frame);
    } catch (error) {
      return failure(
        'malformed',
        `The message cannot be encoded: ${error instanceof Error ? error.message : 'it is not plain data'}`,
      ).fault;
    }
    const sent = this.#control.send(bytes);
    if (!sent.ok) return sent.fault;
    this.#countOut(bytes.length);
    if (frame.t !== 'neighbours') this.#usedAt = this.host.platform.clock.now();
    return undefined;
  }

  /**
   * Advertises how this tab's neighbours (`now`) have changed since the last advertisement. With
   * `needs`, only if it holds for at least one new neighbour.
   */
  advertiseNeighbours(now: ReadonlySet<PeerId>, needs?: (peer: PeerId) => boolean): void {
    const advertised = this.#advertised;
    const fresh = [...now].filter((peer) => peer !== this.peer && !advertised.has(peer));
    if (needs !== undefined && !fresh.some(needs)) return;
    const gone = [...advertised].filter((peer) => peer !== this.peer && !now.has(peer));
    const changed = fresh.length + gone.length > 0;
    // If sending fails, the difference is included in the next advertisement.
    if (!changed || this.send({ t: 'neighbours', peers: fresh, gone }) === undefined)
      this.#advertised = now;
  }

  /**
   * The remote peer has just learnt that there is no link to `peer` here, so a new one must be
   * advertised again.
   */
  withdrawNeighbour(peer: PeerId): void {
    this.#advertised = new Set([...this.#advertised].filter((other) => other !== peer));
  }

  #outbound(): OutboundData {
    const { clock } = this.host.platform;
    this.#outboundData ??= new OutboundData(
      this.link.data,
      () => clock.now(),
      (bytes) => {
        this.#countOut(bytes);
        this.#dataOut += bytes;
        this.#usedAt = clock.now();
      },
      this.link.isFallback === true ? fallbackChunkBytes : undefined,
    );
    return this.#outboundData;
  }

  /** Sends a bye with the reason and closes the link. */
  close(code: ByeCode, message: string): void {
    if (this.#state === 'closed') return;
    this.send({ t: 'bye', code, sentence: message.slice(0, 300) });
    this.#end(code === 'malformed' || code === 'overloaded' ? { broken: message } : {});
    this.host.platform.clock.after(byeGraceMs, () => this.link.close());
  }

  /** Another link to the same peer is preferred, so this one closes once it is idle. */
  retire(): void {
    if (this.#state !== 'open') return;
    this.#state = 'retiring';
    const { clock } = this.host.platform;
    let endsAt = clock.now() + retireMsMax;
    const moved = () => this.counters.received() + this.counters.sent();
    let seen = moved();
    const check = () => {
      if (this.#state !== 'retiring') return;
      if (moved() - seen >= retireEveryMs * progressBytesPerMsMin)
        endsAt = clock.now() + retireMsMax;
      seen = moved();
      if (this.busy && clock.now() < endsAt) clock.after(retireEveryMs, check);
      else this.close('duplicate', 'The link duplicates another link to the same tab.');
    };
    clock.after(retireEveryMs, check);
  }

  /** The preferred link has closed, so this one is needed again. */
  reinstate(): void {
    if (this.#state === 'retiring') this.#state = 'open';
  }

  #takeTransfer(): number {
    const transfer = this.#nextTransfer;
    this.#nextTransfer = transfer + 1;
    return transfer;
  }

  #onProtocolError(reason: string): void {
    this.close('malformed', `Protocol error: ${reason}.`);
  }

  #end(reason: LinkEnd): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#outboundData?.close();
    this.#inbound.close();
    const broken = failure('unreachable', 'The link closed before the buffers arrived.').fault;
    for (const incoming of this.#incoming.values()) incoming.failed(broken);
    this.#incoming.clear();
    this.host.closed(this, reason);
  }

  #receive(payload: Uint8Array): void {
    if (!this.#frames.take())
      return this.close('overloaded', 'The other tab exceeded the message rate limit.');
    const tree = this.codec.decode(payload);
    const parsed = parse(frameSchema, tree);
    if (!parsed.success) {
      const request = parse(requestStub, tree);
      if (!request.success) return this.#onProtocolError(parsed.message);
      // The request's id is readable, so it gets a fault and the link stays open.
      if (request.output.transfer > 0 && this.#inbound.mayAnnounce(request.output.transfer))
        this.#inbound.skip(request.output.transfer);
      return this.host.calls.refuse(request.output.id, this, {
        code: 'malformed',
        message: `Invalid request header: ${parsed.message}`,
      });
    }
    const frame = parsed.output;
    if (frame.t !== 'neighbours') this.#usedAt = this.#heardAt;
    switch (frame.t) {
      case 'request':
      case 'answer':
        return this.#receiveWithBuffers(frame, () => this.host.calls.begin(frame, this));
      case 'relay':
        return this.#receiveWithBuffers(frame, () => this.#beginRelay(frame));
      case 'fault':
      case 'cancel':
        this.host.calls.begin(frame, this);
        return;
      case 'admit':
        if (frame.go) this.#outboundData?.admitted(frame.transfer);
        else this.#outboundData?.stop(frame.transfer);
        return;
      case 'ack':
        return this.#outboundData?.acknowledged(frame.bytes);
      case 'abort':
        return this.#aborted(frame.transfer);
      case 'neighbours':
        for (const peer of frame.gone) this.neighbours.delete(peer);
        for (const peer of frame.peers) this.neighbours.add(peer);
        if (this.neighbours.size > neighboursMax)
          this.#onProtocolError('too many neighbours were advertised');
        return;
      case 'unrelayed':
        return this.host.unrelayed(this, frame.counter, {
          code: frame.code,
          message: frame.message,
        });
      case 'bye':
        this.#end({ bye: frame });
        return this.link.close();
    }
  }

  /** Admits or declines a frame's buffers, and notifies the sender. */
  #receiveWithBuffers(
    { buffers = [], inline, transfer = 0 }: Pick<RelayFrame, 'buffers' | 'inline' | 'transfer'>,
    begin: () => IncomingFrame | undefined,
  ): void {
    const bytes = buffers.reduce((sum, length) => sum + length, 0);
    const matches =
      transfer === 0
        ? bytes === (inline?.length ?? 0)
        : bytes > 0 && inline === undefined && this.#inbound.mayAnnounce(transfer);
    if (!matches) return this.#onProtocolError('a frame does not match its transfer');
    const incoming = begin();
    if (transfer === 0) return incoming?.arrived(splitInline(buffers, inline));
    if (incoming === undefined || buffers.some((length) => length > bufferBytesMax)) {
      this.#inbound.skip(transfer);
      this.send({ t: 'admit', transfer, go: false });
      return incoming?.failed({
        code: 'too-large',
        message: `A buffer may have at most ${bufferBytesMax} bytes.`,
      });
    }
    this.#incoming.set(transfer, incoming);
    incoming.onAbandoned(() => {
      this.#incoming.delete(transfer);
      if (this.#inbound.drop(transfer)) this.send({ t: 'admit', transfer, go: false });
    });
    const admitted = this.#inbound.admit(transfer, buffers, (payload) => {
      this.#incoming.delete(transfer);
      incoming.arrived(payload);
    });
    this.send({ t: 'admit', transfer, go: admitted.ok });
    if (!admitted.ok) {
      this.#incoming.delete(transfer);
      incoming.failed(admitted.fault);
    }
  }

  #aborted(transfer: number): void {
    const incoming = this.#incoming.get(transfer);
    this.#incoming.delete(transfer);
    this.#inbound.drop(transfer);
    incoming?.failed({ code: 'unreachable', message: 'The sender aborted the transfer.' });
  }

  #beginRelay(frame: RelayFrame): IncomingFrame {
    let abandon: (() => void) | undefined;
    let over = false;
    const cancelTimer = this.host.platform.clock.after(relayTransferMsMax, () => {
      over = true;
      abandon?.();
    });
    return {
      arrived: (buffers) => {
        cancelTimer();
        abandon = undefined;
        if (!over) this.host.relay(this, frame, buffers);
      },
      failed: (fault) => {
        cancelTimer();
        abandon = undefined;
        this.send({
          t: 'unrelayed',
          counter: frame.counter,
          code: fault.code,
          message: fault.message,
        });
      },
      onAbandoned: (run) => (abandon = run),
    };
  }
}

/** Copies, so that no buffer shares its memory with another or with the frame. */
function splitInline(lengths: readonly number[], inline: Uint8Array = noBytes): Uint8Array[] {
  let at = 0;
  return lengths.map((length) => new Uint8Array(inline.subarray(at, (at += length))));
}

const noBytes = new Uint8Array(0);
const ignore = () => undefined;
const noPeers: ReadonlySet<PeerId> = new Set();

/** The part of a request that is needed to refuse it. */
const requestStub = v.object({
  t: v.literal('request'),
  id: positive,
  transfer: v.optional(v.pipe(natural, v.maxValue(0xffff_ffff)), 0),
});
