// Throttles checkpoints on their way to the page: one in flight at a time, at a limited byte rate.
// A queued checkpoint is replaced by the next, and the Worker does not wait for it.
import type { WorkerRequest } from '../../web/protocol/sandbox/frame-messages.ts';

export type CheckpointRequest = Extract<WorkerRequest, { t: 'keep' }>;

const everyMs = 50;
const bytesPerMs = 16 * 1024;

export class CheckpointThrottle {
  #waiting: CheckpointRequest | undefined;
  /** The id of the checkpoint that the page has not acknowledged yet. */
  #inFlight: number | undefined;
  #freeAt = -Infinity;

  constructor(
    private readonly now: () => number,
    private readonly schedule: (run: () => void, ms: number) => void,
    private readonly send: (state: CheckpointRequest) => void,
  ) {}

  /**
   * Sends the checkpoint immediately if possible. Returns false if it was queued; the caller need
   * not wait then.
   */
  offer(state: CheckpointRequest): boolean {
    if (this.#inFlight === undefined && this.now() >= this.#freeAt) {
      this.#send(state);
      return true;
    }
    if (this.#waiting === undefined && this.#inFlight === undefined) this.#wake();
    this.#waiting = state;
    return false;
  }

  /** Returns whether the response acknowledges the checkpoint in flight. */
  acknowledge(id: number): boolean {
    if (id !== this.#inFlight) return false;
    this.#inFlight = undefined;
    if (this.#waiting !== undefined) this.#wake();
    return true;
  }

  dropQueued(): void {
    this.#waiting = undefined;
  }

  #wake(): void {
    this.schedule(() => {
      if (this.#waiting !== undefined && this.#inFlight === undefined) this.#send(this.#waiting);
    }, this.#freeAt - this.now());
  }

  #send(state: CheckpointRequest): void {
    this.#waiting = undefined;
    this.#inFlight = state.id;
    this.#freeAt = this.now() + Math.max(everyMs, state.state.length / bytesPerMs);
    this.send(state);
  }
}
