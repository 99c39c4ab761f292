// Tracks requests to and from other peers and their responses, over a direct link or one relay hop.
// Both sides enforce deadlines, calls in flight are bounded, and late responses are dropped.
import type { Caller } from '../security-manager.ts';
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import { failure, success, type Fault } from '../../lib/outcome.ts';
import type { TrafficAllowance } from '../../lib/traffic-allowance.ts';
import { subcodeOfMessage } from '../../protocol/transport/fault-subcodes.ts';
import {
  callTimeoutMsMax,
  relayedRequestsPerPeerMax,
  requestsPerLinkMax,
} from '../../protocol/limits.ts';
import type { Cancel, Platform } from '../../platform/ports.ts';
import type { CallFrame, RequestFrame } from '../../protocol/transport/frame.ts';
import type { Message, Reply } from '../../protocol/transport/message.ts';
import type { Self } from '../../platform/service.ts';
import { isServiceName, makeUri, pathOf, type Uri } from '../../protocol/transport/uri.ts';
import { stallTimeout } from './stall-timeout.ts';

/** A frame that was passed to a carrier. */
export interface SendHandle {
  /** Stops sending. May be called at any time, even after everything was sent. */
  cancel(): void;
}

/** Carries call frames to one peer. */
export interface FrameCarrier {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  /** The binding's name, for the header. */
  readonly binding: string;
  readonly relayed: boolean;
  /** Buffer bytes of all calls on the link. */
  readonly counters: TransferCounters;
  /**
   * Sends a frame and its buffers without copying them. On failure `failed` is called once,
   * possibly synchronously, with 'too-large', 'overloaded', 'unreachable' or 'malformed' (the body
   * cannot be encoded). `done` is called when the last buffer has been sent, which does not prove
   * that it arrived.
   */
  carry(
    frame: CallFrame,
    buffers: readonly Uint8Array[],
    failed: (fault: Fault) => void,
    done?: () => void,
  ): SendHandle;
}

export interface TransferCounters {
  enqueued(): number;
  sent(): number;
  received(): number;
}

/** A received frame whose buffers may still be in transit. */
export interface IncomingFrame {
  arrived(buffers: readonly Uint8Array[]): void;
  /** The buffers will not arrive. */
  failed(fault: Fault): void;
  /** Calls `run` when the buffers are no longer needed. */
  onAbandoned(run: () => void): void;
}

interface PendingRequest {
  readonly carrier: FrameCarrier;
  readonly settle: (reply: Reply) => void;
  readonly waitMs: number;
  /** The hard deadline, which applies even while data is flowing. */
  readonly endsAt: number;
  readonly late: () => void;
  /** A response's buffers are in transit, so further responses are ignored. */
  responded: boolean;
  cancelTimeout: Cancel;
  sent: SendHandle | undefined;
  abandon: (() => void) | undefined;
}

/** A request from another peer, from its frame until the last byte of the response. */
interface ServedRequest {
  readonly carrier: FrameCarrier;
  responded: boolean;
  answer: SendHandle | undefined;
  cancelTimeout: Cancel;
  abandon: (() => void) | undefined;
}

const faultMessageCharsMax = 1_000;

export class RpcCalls {
  readonly #pending = new Map<number, PendingRequest>();
  readonly #pendingOf = new Map<PeerId, number>();
  readonly #serving = new Map<string, ServedRequest>();
  readonly #servingOf = new Map<PeerId, number>();

  constructor(
    private readonly platform: Platform,
    private readonly self: Self,
    private readonly traffic: TrafficAllowance,
    private readonly deliver: (message: Message, from: Caller) => Promise<Reply>,
    private readonly onTransfer: () => void,
  ) {}

  /** Never rejects. Its own faults are 'overloaded', 'too-late' and 'unreachable'. */
  request(carrier: FrameCarrier, message: Message, waitMs: number): Promise<Reply> {
    const { header, body } = message;
    const count = this.#pendingOf.get(carrier.peer) ?? 0;
    if (count >= requestsPerLinkMax)
      return Promise.resolve(
        failure('overloaded', `Too many pending requests to the other tab (${count}).`),
      );
    if (this.#pending.has(header.id))
      throw new Error(`the request ${header.id} is already in flight`);
    return new Promise((resolve) => {
      const settle = (reply: Reply) => {
        if (!this.#pending.delete(header.id)) return;
        pending.cancelTimeout();
        decrement(this.#pendingOf, carrier.peer);
        pending.abandon?.();
        pending.sent?.cancel();
        resolve(reply);
      };
      // No cancel frame is needed: the remote peer knows the deadline too, and abandoning a
      // response's buffers notifies it.
      const late = () =>
        settle(
          failure('too-late', `No response within ${Math.round(waitMs)} ms from ${header.to}.`),
        );
      const buffers = header.buffers.map((buffer) => buffer.bytes);
      const moves = totalLengthOf(buffers) > 0;
      if (moves) this.onTransfer();
      const { clock } = this.platform;
      const upload = new UploadProgress(carrier);
      const endsAt = clock.now() + Math.max(waitMs, callTimeoutMsMax);
      const pending: PendingRequest = {
        carrier,
        settle,
        waitMs,
        endsAt,
        late,
        responded: false,
        cancelTimeout: moves
          ? stallTimeout(clock, waitMs, endsAt, () => upload.bytesSent(), late)
          : clock.after(waitMs, late),
        sent: undefined,
        abandon: undefined,
      };
      this.#pending.set(header.id, pending);
      increment(this.#pendingOf, carrier.peer);
      const frame: RequestFrame = {
        t: 'request',
        id: header.id,
        to: pathOf(header.to),
        from: pathOf(header.from),
        verb: header.verb,
        deadline: Math.max(0, Math.min(waitMs, callTimeoutMsMax)),
        trace: header.trace,
        body,
        buffers: lengthsOf(buffers),
      };
      pending.sent = carrier.carry(
        frame,
        buffers,
        (fault) => settle({ ok: false, fault }),
        () => upload.onAllEnqueued(),
      );
      if (!this.#pending.has(header.id)) pending.sent.cancel();
    });
  }

  /** Sends a one-way request. */
  sendOneWay(carrier: FrameCarrier, { header, body }: Message): void {
    const { id, to, from, verb, trace } = header;
    carrier.carry(
      { t: 'request', id, to: pathOf(to), from: pathOf(from), verb, deadline: 0, trace, body },
      [],
      ignore,
    );
  }

  /**
   * Handles a frame from the authenticated peer of `carrier`. Returns undefined if handling is
   * complete and its buffers are not needed.
   */
  begin(frame: CallFrame, carrier: FrameCarrier): IncomingFrame | undefined {
    if ('buffers' in frame && hasBuffers(frame)) this.onTransfer();
    switch (frame.t) {
      case 'request':
        return this.#beginServing(frame, carrier);
      case 'cancel':
        this.#stopServing(keyOf(carrier.peer, frame.re));
        return undefined;
      case 'fault':
        this.#pendingFrom(carrier.peer, frame.re)?.settle(
          failure(
            frame.code,
            frame.message.slice(0, faultMessageCharsMax),
            subcodeOfMessage(frame.message),
          ),
        );
        return undefined;
      case 'answer': {
        const pending = this.#pendingFrom(carrier.peer, frame.re);
        if (pending === undefined || pending.responded) return undefined;
        if (hasBuffers(frame)) {
          pending.responded = true;
          pending.cancelTimeout();
          pending.cancelTimeout = stallTimeout(
            this.platform.clock,
            pending.waitMs,
            pending.endsAt,
            carrier.counters.received,
            pending.late,
          );
        }
        return {
          arrived: (buffers) => {
            pending.abandon = undefined;
            pending.settle(success({ body: frame.body, buffers }));
          },
          failed: (fault) => {
            pending.abandon = undefined;
            pending.settle({ ok: false, fault });
          },
          onAbandoned: (run) => (pending.abandon = run),
        };
      }
    }
  }

  /** Rejects a request of which only the id could be parsed. */
  refuse(id: number, carrier: FrameCarrier, fault: Fault): void {
    carrier.carry(
      {
        t: 'fault',
        re: id,
        code: fault.code,
        message: fault.message.slice(0, faultMessageCharsMax),
      },
      [],
      ignore,
    );
  }

  /** Immediately fails all calls on closed carriers with 'unreachable'. */
  failCallsOn(isClosed: (carrier: FrameCarrier) => boolean): void {
    for (const { carrier, settle } of this.#pending.values()) {
      if (isClosed(carrier))
        settle(failure('unreachable', 'The link closed before the response arrived.'));
    }
    for (const [key, { carrier }] of this.#serving) if (isClosed(carrier)) this.#stopServing(key);
  }

  /** Whether any call is in flight on `carrier`, or relayed through it. */
  uses(carrier: FrameCarrier): boolean {
    return [...this.#pending.values(), ...this.#serving.values()].some(
      (call) => call.carrier === carrier || ('via' in call.carrier && call.carrier.via === carrier),
    );
  }

  #pendingFrom(peer: PeerId, id: number): PendingRequest | undefined {
    const pending = this.#pending.get(id);
    return pending?.carrier.peer === peer ? pending : undefined;
  }

  #beginServing(frame: RequestFrame, carrier: FrameCarrier): IncomingFrame | undefined {
    const key = keyOf(carrier.peer, frame.id);
    const count = this.#servingOf.get(carrier.peer) ?? 0;
    const refuse = (fault: Fault) => this.refuse(frame.id, carrier, fault);
    if (this.#serving.has(key)) return undefined;
    if (count >= (carrier.relayed ? relayedRequestsPerPeerMax : requestsPerLinkMax)) {
      refuse({
        code: 'overloaded',
        message: 'The other tab is already serving too many requests from this one.',
      });
      return undefined;
    }
    if (!isServiceName(frame.from)) {
      refuse({ code: 'malformed', message: 'The request header has no valid sender.' });
      return undefined;
    }
    if (frame.deadline === 0) return this.#beginOneWay(frame, carrier);
    const { clock } = this.platform;
    // After the deadline the caller waits neither for the handler nor for the rest of the
    // response's buffers.
    const late = () => {
      if (!serving.responded)
        refuse({ code: 'too-late', message: 'The other tab did not respond before the deadline.' });
      this.#stopServing(key);
    };
    const hasData = hasBuffers(frame);
    const endsAt = clock.now() + Math.max(frame.deadline, callTimeoutMsMax);
    const serving: ServedRequest = {
      carrier,
      responded: false,
      answer: undefined,
      abandon: undefined,
      cancelTimeout: hasData
        ? stallTimeout(clock, frame.deadline, endsAt, carrier.counters.received, late)
        : clock.after(frame.deadline, late),
    };
    this.#serving.set(key, serving);
    increment(this.#servingOf, carrier.peer);
    return {
      arrived: (buffers) => {
        serving.abandon = undefined;
        if (this.#serving.get(key) !== serving) return;
        if (hasData) {
          serving.cancelTimeout();
          serving.cancelTimeout = clock.after(frame.deadline, late);
        }
        void this.#serve(key, serving, frame, buffers, endsAt, late);
      },
      failed: (fault) => {
        serving.abandon = undefined;
        if (this.#serving.get(key) !== serving) return;
        this.#stopServing(key);
        refuse(fault);
      },
      onAbandoned: (run) => (serving.abandon = run),
    };
  }

  /**
   * A one-way request gets no response, not even a fault. It counts against the peer's limit until
   * it has been handled.
   */
  #beginOneWay(frame: RequestFrame, carrier: FrameCarrier): IncomingFrame {
    increment(this.#servingOf, carrier.peer);
    const finished = () => decrement(this.#servingOf, carrier.peer);
    return {
      arrived: (buffers) => void this.#deliver(frame, carrier, buffers, 0).then(finished),
      failed: finished,
      onAbandoned: ignore,
    };
  }

  async #deliver(
    frame: RequestFrame,
    carrier: FrameCarrier,
    buffers: readonly Uint8Array[],
    leftMs: number,
  ): Promise<Reply> {
    const message: Message = {
      header: {
        id: frame.id,
        to: this.#uri(this.self.peer, frame.to),
        from: this.#uri(carrier.peer, frame.from),
        verb: frame.verb,
        binding: carrier.binding,
        buffers: buffers.map((bytes, index) => ({ index, length: bytes.length, bytes })),
        deadline: leftMs,
        trace: frame.trace,
      },
      body: frame.body,
    };
    try {
      return await this.deliver(message, {
        peer: carrier.peer,
        identity: carrier.identity,
        local: false,
      });
    } catch (error) {
      this.platform.report('bug', 'delivering a message threw', error);
      return failure('internal', 'Internal error in the other tab.');
    }
  }

  async #serve(
    key: string,
    serving: ServedRequest,
    frame: RequestFrame,
    buffers: readonly Uint8Array[],
    endsAt: number,
    late: () => void,
  ): Promise<void> {
    const { carrier } = serving;
    const handled = await this.#deliver(frame, carrier, buffers, frame.deadline);
    if (this.#serving.get(key) !== serving) return;
    // The answer is approved and queued in one step, so that the next approval counts it.
    const approval = handled.ok && handled.value.isForOthers && this.traffic.approve('upload');
    const reply = approval && !approval.ok ? approval : handled;
    serving.responded = true;
    if (!reply.ok) {
      this.#stopServing(key);
      return this.refuse(frame.id, carrier, reply.fault);
    }
    const responseBuffers = reply.value.buffers;
    const hasData = totalLengthOf(responseBuffers) > 0;
    if (hasData) {
      serving.cancelTimeout();
      serving.cancelTimeout = stallTimeout(
        this.platform.clock,
        frame.deadline,
        endsAt,
        carrier.counters.sent,
        late,
      );
    }
    const failed = this.#responseFailureHandler(key, frame.id, carrier);
    const done = () => {
      serving.answer = undefined;
      this.#stopServing(key);
    };
    const handle = carrier.carry(
      { t: 'answer', re: frame.id, body: reply.value.body, buffers: lengthsOf(responseBuffers) },
      responseBuffers,
      failed,
      done,
    );
    // A deadline or a cancel may still stop the buffers. Without buffers there is nothing to stop.
    if (hasData) serving.answer = handle;
    else this.#stopServing(key);
  }

  #uri(peer: PeerId, path: string): Uri {
    return makeUri(this.self.group(), peer, path);
  }

  /**
   * A separate method, so that the closure, which lives as long as the response may fail, retains
   * nothing else of the call.
   */
  #responseFailureHandler(key: string, id: number, carrier: FrameCarrier): (fault: Fault) => void {
    return (fault) => {
      this.#stopServing(key);
      if (fault.code !== 'unreachable') this.refuse(id, carrier, fault);
    };
  }

  #stopServing(key: string): void {
    const serving = this.#serving.get(key);
    if (serving === undefined) return;
    this.#serving.delete(key);
    decrement(this.#servingOf, serving.carrier.peer);
    serving.cancelTimeout();
    serving.abandon?.();
    serving.answer?.cancel();
  }
}

/**
 * Upload progress of one request. Once its buffers have left the tab, further traffic on the link
 * no longer extends its deadline.
 */
class UploadProgress {
  #until = Infinity;

  constructor(private readonly carrier: FrameCarrier) {}

  bytesSent(): number {
    return Math.min(this.#until, this.carrier.counters.sent());
  }

  /** Call when the last buffer has been passed to the link. */
  onAllEnqueued(): void {
    this.#until = this.carrier.counters.enqueued();
  }
}

const hasBuffers = ({ buffers = [] }: { readonly buffers?: readonly number[] | undefined }) =>
  buffers.some((length) => length > 0);
const keyOf = (peer: PeerId, id: number) => `${peer} ${id}`;
const ignore = () => undefined;
/** Undefined if there are no buffers, so that the field is omitted. */
export const lengthsOf = (buffers: readonly Uint8Array[]) =>
  buffers.length === 0 ? undefined : buffers.map((buffer) => buffer.length);
export const totalLengthOf = (buffers: readonly Uint8Array[]) =>
  buffers.reduce((sum, buffer) => sum + buffer.length, 0);

function increment(counts: Map<PeerId, number>, peer: PeerId): void {
  counts.set(peer, (counts.get(peer) ?? 0) + 1);
}

function decrement(counts: Map<PeerId, number>, peer: PeerId): void {
  const left = (counts.get(peer) ?? 1) - 1;
  if (left <= 0) counts.delete(peer);
  else counts.set(peer, left);
}
