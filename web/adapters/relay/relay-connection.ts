// The frames of one relayed link, as a duplex stream of payloads.
import type { Fault } from '../../lib/outcome.ts';
import { relayWindowBytes } from '../../protocol/signaling/relay.ts';

/** Twice the windows of both planes. A peer that sends more ignores them. */
const unreadBytesMax = 4 * relayWindowBytes;
const payloadOverheadBytes = 64;

type Kind = 'data' | 'bulk';
interface Received {
  readonly payload: Uint8Array;
  readonly kind: Kind;
}

export class RelayConnection {
  /** Why it ended; undefined while it is open. */
  fault: Fault | undefined;
  readonly #unread: Received[] = [];
  #unreadBytes = 0;
  #wakeReader: (() => void) | undefined;

  constructor(
    private readonly post: (payload: Uint8Array, kind: Kind) => void,
    private readonly onEnd: () => void,
  ) {}

  send(payload: Uint8Array, kind: Kind = 'data'): void {
    if (this.fault === undefined) this.post(payload, kind);
  }

  /** One call at a time. Rejects once the connection has ended and all payloads have been read. */
  async receive(): Promise<Received> {
    if (this.#unread.length === 0 && this.fault === undefined)
      await new Promise<void>((resolve) => (this.#wakeReader = resolve));
    const next = this.#unread.shift();
    if (next === undefined) throw new Error(this.fault?.message);
    this.#unreadBytes -= next.payload.length + payloadOverheadBytes;
    return next;
  }

  /** A payload has arrived. */
  push(payload: Uint8Array, kind: Kind = 'data'): void {
    this.#unread.push({ payload, kind });
    this.#unreadBytes += payload.length + payloadOverheadBytes;
    if (this.#unreadBytes > unreadBytesMax)
      this.end({ code: 'overloaded', message: 'The other tab sent too much data at once.' });
    this.#wakeReader?.();
  }

  end(fault: Fault): void {
    if (this.fault !== undefined) return;
    this.fault = fault;
    this.#wakeReader?.();
    this.onEnd();
  }
}
