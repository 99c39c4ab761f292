// Lets calls take effect in the order in which they were made, however long each takes to prepare.
import { deferred } from './deferred.ts';

export class CallOrder {
  #last: Promise<void> | undefined;

  /**
   * Starts `call` once the earlier ones have taken their place: at once, if they all have. The call
   * takes its own by invoking `placed`, or by ending.
   */
  async run<T>(call: (placed: () => void) => Promise<T>): Promise<T> {
    const before = this.#last;
    const { promise, resolve } = deferred<void>();
    this.#last = promise;
    const placed = () => {
      if (this.#last === promise) this.#last = undefined;
      resolve();
    };
    if (before) await before;
    try {
      return await call(placed);
    } finally {
      placed();
    }
  }
}
