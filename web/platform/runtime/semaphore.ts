import { FaultError } from '../../lib/outcome.ts';

const queueIsFull = (): Error =>
  new FaultError('overloaded', 'Too many requests are queued in this tab. Try again later.');

/** Runs a bounded number of tasks at once, first come, first served. */
export class Semaphore {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(
    private readonly runningMax: number,
    private readonly waitingMax = Infinity,
    private readonly overloaded: () => Error = queueIsFull,
  ) {}

  /** @throws `overloaded` if the queue is full */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running < this.runningMax) this.#running++;
    else if (this.#waiting.length < this.waitingMax)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else throw this.overloaded();
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }

  /**
   * For work that is not one function: resolves with the function that releases the permit.
   * @throws `overloaded` if the queue is full
   */
  acquire(): Promise<() => void> {
    return new Promise((resolve, reject) => {
      this.run(() => new Promise<void>((release) => resolve(release))).catch(reject);
    });
  }
}
