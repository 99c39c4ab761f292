import { FaultError } from '../outcome.ts';

/** Runs a bounded number of tasks at once, first come, first served. */
export class Semaphore {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(
    private readonly runningMax: number,
    private readonly waitingMax = Infinity,
  ) {}

  /** @throws FaultError 'overloaded' if the queue is full */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.runningMax) this.#running++;
    else if (this.#waiting.length < this.waitingMax)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else
      throw new FaultError(
        'overloaded',
        'Too many requests are queued in this tab. Try again later.',
      );
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
