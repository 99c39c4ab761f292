// One authenticated link: frames on the control channel, buffers on the data channel. A protocol violation closes the link with a reason and has no other effect.
//
//     open --another link is preferred--> retiring --idle--> closed
//       \--- bye, protocol error, flood, link closed ---------^
import * as v from 'valibot';
import type { IdentityId, PeerId, StoreId } from '../lib/ids.ts';
import { failure, type Fault } from '../lib/outcome.ts';
import { parse } from '../lib/parse.ts';
import { TokenBucket } from '../lib/token-bucket.ts';
import {
  bufferBytesMax,
  byeGraceMs,
  framesPerLinkBurstMax,
  framesPerLinkPerSecondMax,
  relayBytesMax,
  relayBytesPerSecondMax,
  relayFramesPerSecondMax,
  relayTransferMsMax,
  retireEveryMs,
  retireMsMax,
} from '../limits.ts';
import type { Link, Platform } from '../platform.ts';
import { frameSchema, neighboursMax, type CallFrame, type Frame, type RelayFrame } from '../protocol/frame.ts';
import type { Bye, ByeCode } from '../protocol/hello.ts';
import { natural, positive } from '../protocol/schemas.ts';
import type { Binding } from './binding.ts';
import type { Calls, Carriage, Carrier, Incoming, Moved } from './calls.ts';
import { ControlPlane } from './control-plane.ts';
import type { Proven } from './handshake.ts';
import { InboundData, type InboundBudget } from './inbound-data.ts';
import type { InboundRate } from './inbound-rate.ts';
import { OutboundData } from './outbound-data.ts';
import { movingBytesPerMsMin } from './while-moving.ts';

/** For this long after its last control message, incoming data counts as a sign of life, because the peer's messages may be queued behind it. */
const dataIsLifeMs = 6_000;

/** Why a link closed: the remote peer's bye, or a local error; neither if it simply closed. */
export interface LinkEnd {
  readonly bye?: Bye;
  readonly broken?: string;
}

/** What a session needs from the manager. */
export interface SessionHost {
  readonly platform: Platform;
  readonly calls: Calls;
  readonly budget: InboundBudget;
  readonly rate: InboundRate;
  closed(session: Session, why: LinkEnd): void;
  /** A relay frame and its buffers have arrived. */
  relay(session: Session, frame: RelayFrame, buffers: readonly Uint8Array[]): void;
  unrelayed(session: Session, counter: number, fault: Fault): void;
}

export class Session implements Carrier {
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
  #dataOut = 0;
  /** When the last control message and the last data arrived, on this tab's clock. */
  #heardAt: number;
  #dataAt = -Infinity;
  #usedAt: number;
  readonly counters: Moved = {
    enqueued: () => this.#dataOut,
    sent: () => this.#dataOut - this.link.data.bufferedBytes(),
    received: () => this.#dataIn,
  };
  /** The peers that the remote peer can relay to. */
  readonly neighbours = new Set<PeerId>();
  /** The neighbours last advertised to the remote peer. The set is shared with other sessions. */
  #told: ReadonlySet<PeerId> = nobody;
  #state: 'open' | 'retiring' | 'closed' = 'open';
  #nextTransfer = 1;
  readonly #control: ControlPlane;
  /** Created lazily, because most links carry no buffers. */
  #outboundMade: OutboundData | undefined;
  readonly #inbound: InboundData;
  readonly #incoming = new Map<number, Incoming>();
  readonly #frames: TokenBucket;

  constructor(
    private readonly host: SessionHost,
    readonly link: Link,
    proven: Proven,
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
    this.#frames = new TokenBucket({ perSecond: framesPerLinkPerSecondMax, burst: framesPerLinkBurstMax }, nowMs);
    this.relayFrames = new TokenBucket({ perSecond: relayFramesPerSecondMax, burst: 2 * relayFramesPerSecondMax }, nowMs);
    this.relayBytes = new TokenBucket({ perSecond: relayBytesPerSecondMax, burst: relayBytesMax }, nowMs);
    const garbage = (reason: string) => this.#garbage(reason);
    this.#control = new ControlPlane(link.control, { message: (whole) => this.#receive(whole), garbage });
    this.#inbound = new InboundData(host.budget, garbage);
    link.onClose(() => this.#end({}));
  }

  /** Starts receiving, beginning with the messages buffered since the handshake. */
  listen(proven: Proven): void {
    const { clock } = this.host.platform;
    proven.listen(
      (message) => {
        this.bytesIn += message.length;
        this.#heardAt = clock.now();
        if (this.#state !== 'closed') this.#control.receive(message);
      },
      (message) => {
        this.bytesIn += message.length;
        this.#dataIn += message.length;
        this.#dataAt = clock.now();
        this.host.rate.add(message.length);
        if (this.#state !== 'closed') this.#inbound.receive(message);
      },
    );
  }

  /** protocol/contracts/network.ts, transfers. */
  movement(): { heardMsAgo: number; dataMsAgo: number | null } {
    const now = this.host.platform.clock.now();
    const [heardMsAgo, dataMsAgo] = [now - this.#heardAt, now - this.#dataAt];
    // A browser keeps draining its channel even if the page is frozen.
    const isHeard = heardMsAgo <= dataIsLifeMs;
    return { heardMsAgo: isHeard ? Math.min(heardMsAgo, dataMsAgo) : heardMsAgo, dataMsAgo: dataMsAgo === Infinity ? null : dataMsAgo };
  }

  /** When the link last carried anything but routing updates. */
  get usedAt(): number {
    return Math.max(this.#usedAt, this.#dataAt);
  }

  /** Whether closing the link would interrupt a call or a transfer. */
  get busy(): boolean {
    return (
      this.host.calls.uses(this) || this.#outboundMade?.idle === false || this.#incoming.size > 0 || this.link.data.bufferedBytes() > 0
    );
  }

  get open(): boolean {
    return this.#state !== 'closed';
  }

  carry(
    frame: CallFrame | RelayFrame,
    buffers: readonly Uint8Array[],
    failed: (fault: Fault) => void,
    done: () => void = ignore,
  ): Carriage {
    const nothing = { cancel: ignore };
    const transfer = buffers.some((buffer) => buffer.length > 0) ? this.#takeTransfer() : 0;
    const fault = this.send(transfer > 0 && 'buffers' in frame ? { ...frame, transfer } : frame);
    if (fault !== undefined) {
      failed(fault);
      return nothing;
    }
    if (transfer === 0) return nothing;
    this.#outbound().stream(transfer, buffers, done);
    return {
      cancel: () => {
        if (this.#outboundMade?.stop(transfer) === true) this.send({ t: 'abort', transfer });
      },
    };
  }

  /** Sends one frame. Returns a fault if that is not possible. */
  send(frame: Frame): Fault | undefined {
    if (this.#state === 'closed') return failure('unreachable', 'The link to the other tab is closed.').fault;
    let bytes: Uint8Array;
    try {
      bytes = this.codec.encode(frame);
    } catch (error) {
      return failure('malformed', `The message cannot be encoded: ${error instanceof Error ? error.message : 'it is not plain data'}`)
        .fault;
    }
    const sent = this.#control.send(bytes);
    if (!sent.ok) return sent.fault;
    this.bytesOut += bytes.length;
    if (frame.t !== 'neighbours') this.#usedAt = this.host.platform.clock.now();
    return undefined;
  }

  /** Advertises how this tab's neighbours (`now`) have changed since the last advertisement. With `needs`, only if it holds for at least one new neighbour. */
  tellNeighbours(now: ReadonlySet<PeerId>, needs?: (peer: PeerId) => boolean): void {
    const told = this.#told;
    const fresh = [...now].filter((peer) => peer !== this.peer && !told.has(peer));
    if (needs !== undefined && !fresh.some(needs)) return;
    const gone = [...told].filter((peer) => peer !== this.peer && !now.has(peer));
    const changed = fresh.length + gone.length > 0;
    // If sending fails, the difference is included in the next advertisement.
    if (!changed || this.send({ t: 'neighbours', peers: fresh, gone }) === undefined) this.#told = now;
  }

  /** The remote peer has just learnt that there is no link to `peer` here, so a new one must be advertised again. */
  untell(peer: PeerId): void {
    this.#told = new Set([...this.#told].filter((other) => other !== peer));
  }

  #outbound(): OutboundData {
    const { clock } = this.host.platform;
    this.#outboundMade ??= new OutboundData(
      this.link.data,
      () => clock.now(),
      (bytes) => {
        this.bytesOut += bytes;
        this.#dataOut += bytes;
        this.#usedAt = clock.now();
      },
    );
    return this.#outboundMade;
  }

  /** Sends a bye with the reason and closes the link. */
  close(code: ByeCode, sentence: string): void {
    if (this.#state === 'closed') return;
    this.send({ t: 'bye', code, sentence: sentence.slice(0, 300) });
    this.#end(code === 'malformed' || code === 'overloaded' ? { broken: sentence } : {});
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
    const look = () => {
      if (this.#state !== 'retiring') return;
      if (moved() - seen >= retireEveryMs * movingBytesPerMsMin) endsAt = clock.now() + retireMsMax;
      seen = moved();
      if (this.busy && clock.now() < endsAt) clock.after(retireEveryMs, look);
      else this.close('duplicate', 'The link duplicates another link to the same tab.');
    };
    clock.after(retireEveryMs, look);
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

  #garbage(reason: string): void {
    this.close('malformed', `Protocol error: ${reason}.`);
  }

  #end(why: LinkEnd): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#outboundMade?.close();
    this.#inbound.close();
    const broken = failure('unreachable', 'The link closed before the buffers arrived.').fault;
    for (const incoming of this.#incoming.values()) incoming.failed(broken);
    this.#incoming.clear();
    this.host.closed(this, why);
  }

  #receive(whole: Uint8Array): void {
    if (!this.#frames.take()) return this.close('overloaded', 'The other tab exceeded the message rate limit.');
    const tree = this.codec.decode(whole);
    const parsed = parse(frameSchema, tree);
    if (!parsed.success) {
      const request = parse(requestStub, tree);
      if (!request.success) return this.#garbage(parsed.message);
      // The request's id is readable, so it gets a fault and the link stays open.
      if (request.output.transfer > 0 && this.#inbound.mayAnnounce(request.output.transfer)) this.#inbound.skip(request.output.transfer);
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
        return this.#attached(frame, () => this.host.calls.begin(frame, this));
      case 'relay':
        return this.#attached(frame, () => this.#beginRelay(frame));
      case 'fault':
      case 'cancel':
        this.host.calls.begin(frame, this);
        return;
      case 'admit':
        if (frame.go) this.#outboundMade?.admitted(frame.transfer);
        else this.#outboundMade?.stop(frame.transfer);
        return;
      case 'abort':
        return this.#aborted(frame.transfer);
      case 'neighbours':
        for (const peer of frame.gone) this.neighbours.delete(peer);
        for (const peer of frame.peers) this.neighbours.add(peer);
        if (this.neighbours.size > neighboursMax) this.#garbage('too many neighbours were advertised');
        return;
      case 'unrelayed':
        return this.host.unrelayed(this, frame.counter, { code: frame.code, message: frame.message });
      case 'bye':
        this.#end({ bye: frame });
        return this.link.close();
    }
  }

  /** Admits or declines a frame's buffers, and notifies the sender. */
  #attached(
    { buffers = [], transfer = 0 }: { readonly buffers?: readonly number[] | undefined; readonly transfer?: number | undefined },
    begin: () => Incoming | undefined,
  ): void {
    const some = buffers.some((length) => length > 0);
    if (some !== transfer > 0 || (some && !this.#inbound.mayAnnounce(transfer)))
      return this.#garbage('a frame does not match its transfer');
    const incoming = begin();
    if (!some) return incoming?.arrived(buffers.map(() => new Uint8Array(0)));
    if (incoming === undefined || buffers.some((length) => length > bufferBytesMax)) {
      this.#inbound.skip(transfer);
      this.send({ t: 'admit', transfer, go: false });
      return incoming?.failed({ code: 'too-large', message: `A buffer may have at most ${bufferBytesMax} bytes.` });
    }
    this.#incoming.set(transfer, incoming);
    incoming.onAbandoned(() => {
      this.#incoming.delete(transfer);
      if (this.#inbound.drop(transfer)) this.send({ t: 'admit', transfer, go: false });
    });
    const admitted = this.#inbound.admit(transfer, buffers, (whole) => {
      this.#incoming.delete(transfer);
      incoming.arrived(whole);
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

  #beginRelay(frame: RelayFrame): Incoming {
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
        this.send({ t: 'unrelayed', counter: frame.counter, code: fault.code, message: fault.message });
      },
      onAbandoned: (run) => (abandon = run),
    };
  }
}

const ignore = () => undefined;
const nobody: ReadonlySet<PeerId> = new Set();

/** The part of a request that is needed to refuse it. */
const requestStub = v.object({ t: v.literal('request'), id: positive, transfer: v.optional(v.pipe(natural, v.maxValue(0xffff_ffff)), 0) });
