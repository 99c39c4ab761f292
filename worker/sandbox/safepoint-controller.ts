// The relay's side of safepoints. Synchronous code reads no messages, so the relay signals through a
// counter that the Worker polls (safepoint-counters.ts). While it is odd, the Worker blocks.
import type {
  SafepointMessage,
  SafepointSetup,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { PausableClock } from './pausable-clock.ts';

export interface SafepointListener {
  /** The Worker has blocked, or is asked to again while it does. */
  onBlocked(): void;
  /** It blocks, and nothing that it has started runs on another thread. */
  onProof(): void;
  /** It has gone on unasked. */
  onEscape(): void;
}

export class SafepointController {
  readonly #token = crypto.getRandomValues(new Uint32Array(4)).join();
  readonly #shared = globalThis.crossOriginIsolated
    ? new Int32Array(new SharedArrayBuffer(4))
    : undefined;
  /** Without shared memory: revoking it increments the counter. */
  #ticket: string | undefined;
  #count = 0;
  #isWanted = false;
  #isCompiling = false;

  /** `clock` stands still while the Worker blocks. */
  constructor(
    send: (setup: SafepointSetup) => void,
    private readonly clock: PausableClock,
    private readonly listener: SafepointListener,
  ) {
    send({ t: 'safepoints', token: this.#token, counter: this.#shared });
  }

  /** Has the Worker block at its next poll, or go on. */
  request(shouldBlock: boolean): void {
    this.#isWanted = shouldBlock;
    this.#signal();
    if (!this.clock.isPaused) return;
    this.listener.onBlocked();
    if (!this.#isCompiling) this.listener.onProof();
  }

  /** Returns whether the Worker's message is about safepoints. */
  accept(data: unknown): boolean {
    if ((data as { token?: unknown } | null)?.token !== this.#token) return false;
    const message = data as SafepointMessage;
    if (message.t === 'ticket') {
      if (this.#ticket !== undefined) this.listener.onEscape();
      this.#ticket = message.url;
      this.#signal();
    } else if (message.count === this.#count) {
      this.#isCompiling = message.isCompiling;
      if (!this.clock.isPaused) this.listener.onBlocked();
      this.clock.pause();
      if (!message.isCompiling) this.listener.onProof();
    }
    return true;
  }

  #signal(): void {
    if (this.#isWanted === (this.#count % 2 === 1)) return;
    if (this.#shared !== undefined) {
      Atomics.add(this.#shared, 0, 1);
      Atomics.notify(this.#shared, 0);
    } else if (this.#ticket === undefined) return;
    else URL.revokeObjectURL(this.#ticket);
    this.#ticket = undefined;
    this.#count++;
    this.clock.resume();
  }
}
