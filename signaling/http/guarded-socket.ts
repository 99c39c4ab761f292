// Wraps a client's WebSocket and enforces its limits. Handlers see only complete text frames within
// the allowed rates, and exactly one close. A handler that takes binary frames limits them itself.
import type { WebSocket } from 'ws';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics, RefusalReason } from '../metrics.ts';
import { TokenBucket, type Rate } from '../../web/lib/async/token-bucket.ts';

export type SocketEndpoint = 'directory' | 'introductions';

export interface GuardedSocketContext {
  readonly endpoint: SocketEndpoint;
  readonly frameRate: Rate;
  readonly textBytesMax: number;
  readonly limits: ServerLimits;
  readonly metrics: ServerMetrics;
  readonly nowMs: () => number;
}

/**
 * The code that ws reports for a frame larger than `maxPayload`. It then closes the socket by
 * itself.
 */
const tooLongCode = 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH';

export class GuardedSocket {
  #open = true;
  #unansweredPings = 0;
  #pingedAt = 0;
  #roundTripMs = Number.MAX_SAFE_INTEGER;
  #onText: (text: string) => void = () => undefined;
  #onBinary: ((bytes: Uint8Array) => void) | undefined;
  #unsentBinaryBytes = 0;
  #resumeTimer: NodeJS.Timeout | undefined;
  #onClose: () => void = () => undefined;

  constructor(
    private readonly socket: WebSocket,
    private readonly context: GuardedSocketContext,
  ) {
    const frames = new TokenBucket(context.frameRate, context.nowMs);
    const bytes = new TokenBucket(context.limits.inboundByteRate, context.nowMs);
    const admit = (length: number): boolean => {
      if (!this.#open) return false;
      this.#unansweredPings = 0;
      context.metrics.count('lull_frames_total', { endpoint: context.endpoint, direction: 'in' });
      context.metrics.count(
        'lull_bytes_total',
        { endpoint: context.endpoint, direction: 'in' },
        length,
      );
      if (!frames.take()) return this.#reject('frames');
      return bytes.take(length) || this.#reject('bytes');
    };
    socket.on('message', (data, isBinary) => {
      const frame = data as Buffer;
      if (isBinary && this.#open && this.#onBinary !== undefined) {
        this.#unansweredPings = 0;
        return this.#onBinary(frame);
      }
      if (!admit(frame.length)) return;
      if (frame.length > context.textBytesMax) this.terminate('frame-size');
      else if (isBinary) this.terminate('binary');
      else this.#onText(frame.toString());
    });
    // Every ping makes us send a pong, so pings count like any other frame.
    socket.on('ping', (data) => void admit(data.length));
    socket.on('pong', (data) => {
      this.#roundTripMs = Math.min(this.#roundTripMs, context.nowMs() - this.#pingedAt);
      admit(data.length);
    });
    socket.on('error', (error: Error & { code?: string }) => {
      if (this.#open) this.terminate(error.code === tooLongCode ? 'frame-size' : 'malformed');
    });
    socket.on('close', () => this.#markClosed());
  }

  /**
   * The lowest round-trip time so far; very large until the first pong, which browsers send before
   * the page's first frame.
   */
  get roundTripMs(): number {
    return this.#roundTripMs;
  }

  get open(): boolean {
    return this.#open;
  }

  /**
   * Sets the only listeners. `onClose` runs once, as soon as either side closes or terminates the
   * socket.
   */
  listen(onText: (text: string) => void, onClose: () => void): void {
    this.#onText = onText;
    this.#onClose = onClose;
    if (!this.#open) onClose();
  }

  send(text: string): void {
    if (!this.#open) return;
    this.socket.send(text, () => undefined);
    this.context.metrics.count('lull_frames_total', {
      endpoint: this.context.endpoint,
      direction: 'out',
    });
    this.context.metrics.count(
      'lull_bytes_total',
      { endpoint: this.context.endpoint, direction: 'out' },
      text.length,
    );
    const unsentBytes = this.socket.bufferedAmount - this.#unsentBinaryBytes;
    if (unsentBytes > this.context.limits.unsentBytesMax) this.terminate('unsent');
  }

  onBinary(listener: (bytes: Uint8Array) => void): void {
    this.#onBinary = listener;
  }

  /** Calls `written` once the frame has left this process's memory. */
  sendBinary(bytes: Uint8Array, written: () => void): void {
    this.#unsentBinaryBytes += bytes.length;
    this.socket.send(bytes, () => {
      this.#unsentBinaryBytes -= bytes.length;
      written();
    });
  }

  /** Stops reading for `ms` from now, so that TCP slows the client down. */
  pause(ms: number): void {
    if (ms === 0) return;
    clearTimeout(this.#resumeTimer);
    this.socket.pause();
    this.#resumeTimer = setTimeout(() => this.socket.resume(), ms).unref();
  }

  /** Called every `pingEveryMs`. */
  ping(): void {
    if (!this.#open) return;
    if (this.#unansweredPings >= 2) return this.terminate('half-open');
    this.#unansweredPings++;
    this.#pingedAt = this.context.nowMs();
    this.socket.ping(undefined, undefined, () => undefined);
  }

  /**
   * Ends the connection without a closing handshake, because the client broke a rule or is gone.
   */
  terminate(reason: RefusalReason): void {
    if (!this.#open) return;
    this.context.metrics.refused(reason);
    this.socket.terminate();
    this.#markClosed();
  }

  /**
   * Closes with a handshake, and terminates after a second in any case. A client that reads within
   * that second still gets what was sent.
   */
  close(code: number, reason: string): void {
    if (!this.#open) return;
    this.socket.close(code, reason);
    setTimeout(() => this.socket.terminate(), 1_000).unref();
    this.#markClosed();
  }

  #reject(reason: RefusalReason): false {
    this.terminate(reason);
    return false;
  }

  #markClosed(): void {
    if (!this.#open) return;
    this.#open = false;
    this.#onClose();
  }
}
