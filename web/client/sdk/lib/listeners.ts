// A set of change listeners.
import { badInput } from '../errors.ts';

/**
 * An error thrown by one listener is reported as an uncaught error of the page, and the other
 * listeners still run.
 */
export class Listeners {
  readonly #all = new Set<() => void>();

  get size(): number {
    return this.#all.size;
  }

  /** @throws LullError 'bad-input' */
  add(listener: () => void): void {
    if (typeof listener !== 'function') throw badInput('subscribe() takes a function.');
    this.#all.add(listener);
  }

  delete(listener: () => void): void {
    this.#all.delete(listener);
  }

  notify(): void {
    for (const listener of this.#all) {
      try {
        listener();
      } catch (error) {
        queueMicrotask(() => {
          throw error;
        });
      }
    }
  }
}
