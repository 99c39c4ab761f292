// A set of change listeners.
import { badInput } from '../errors.ts';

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
    for (const listener of this.#all) callListener(listener);
  }
}

/** Reports the listener's error as uncaught, so that the caller and other listeners go on. */
export function callListener(listener: () => void): void {
  try {
    listener();
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
