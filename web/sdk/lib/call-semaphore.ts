// A FIFO semaphore for API calls, with a bounded queue.
import { LullError } from '../errors.ts';

const waitingMax = 100_000;

export class CallSemaphore {
  #active = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(private readonly permits: number) {}

  /**
   * Acquires a permit, and resolves with the function that releases it.
   * @throws LullError 'overloaded' if the queue is full
   */
  async acquire(): Promise<() => void> {
    if (this.#active >= this.permits) {
      if (this.#waiting.length >= waitingMax)
        throw new LullError('overloaded', `Over ${waitingMax} calls are queued.`);
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    } else this.#active++;
    let isReleased = false;
    return () => {
      if (isReleased) return;
      isReleased = true;
      // Pass the permit directly to the next waiter.
      const next = this.#waiting.shift();
      if (next === undefined) this.#active--;
      else next();
    };
  }

  /**
   * Runs `work` while holding a permit.
   * @throws what `work` throws; LullError 'overloaded' if the queue is full
   */
  async run<T>(work: () => Promise<T>): Promise<T> {
    const release = await this.acquire();
    try {
      return await work();
    } finally {
      release();
    }
  }
}
