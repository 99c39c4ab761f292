// A FIFO semaphore for API calls, with a bounded queue.
import { LullError } from './errors.ts';

const waitingMax = 100_000;

export class Turns {
  #inside = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(private readonly atOnceMax: number) {}

  /** Acquires a permit, and resolves with the function that releases it. @throws LullError 'overloaded' if the queue is full */
  async enter(): Promise<() => void> {
    if (this.#inside >= this.atOnceMax) {
      if (this.#waiting.length >= waitingMax) throw new LullError('overloaded', `Over ${waitingMax} calls are queued.`);
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    } else this.#inside++;
    let left = false;
    return () => {
      if (left) return;
      left = true;
      // Pass the permit directly to the next waiter.
      const next = this.#waiting.shift();
      if (next === undefined) this.#inside--;
      else next();
    };
  }

  /** Runs `work` while holding a permit. @throws what `work` throws; LullError 'overloaded' if the queue is full */
  async run<T>(work: () => Promise<T>): Promise<T> {
    const leave = await this.enter();
    try {
      return await work();
    } finally {
      leave();
    }
  }
}
