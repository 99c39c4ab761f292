// Throttles checkpoints on their way to the page: one in flight at a time, at a limited byte rate. A queued checkpoint is replaced by the next, and the Worker does not wait for it.
import type { Question } from '../web/kernel/protocol/sandbox-frame.ts';

export type Keep = Extract<Question, { t: 'keep' }>;

const everyMs = 50;
const bytesPerMs = 16 * 1024;

export class LatestState {
  #waiting: Keep | undefined;
  /** The id of the checkpoint that the page has not acknowledged yet. */
  #underWay: number | undefined;
  #freeAt = -Infinity;

  constructor(
    private readonly now: () => number,
    private readonly later: (run: () => void, ms: number) => void,
    private readonly send: (state: Keep) => void,
  ) {}

  /** Sends the checkpoint immediately if possible. Returns false if it was queued; the caller need not wait then. */
  offer(state: Keep): boolean {
    if (this.#underWay === undefined && this.now() >= this.#freeAt) {
      this.#send(state);
      return true;
    }
    if (this.#waiting === undefined && this.#underWay === undefined) this.#wake();
    this.#waiting = state;
    return false;
  }

  /** Returns whether the response acknowledges the checkpoint in flight. */
  answered(id: number): boolean {
    if (id !== this.#underWay) return false;
    this.#underWay = undefined;
    if (this.#waiting !== undefined) this.#wake();
    return true;
  }

  #wake(): void {
    this.later(() => {
      if (this.#waiting !== undefined && this.#underWay === undefined) this.#send(this.#waiting);
    }, this.#freeAt - this.now());
  }

  #send(state: Keep): void {
    this.#waiting = undefined;
    this.#underWay = state.id;
    this.#freeAt = this.now() + Math.max(everyMs, state.state.length / bytesPerMs);
    this.send(state);
  }
}
