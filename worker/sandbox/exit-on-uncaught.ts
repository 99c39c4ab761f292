// Node exits on an uncaught error. A browser only logs it, so an item would go on without that
// callback's work. This gives a job Node's rule: the error ends the use of its sandbox.
import type { UncaughtListeners, UncaughtOrigin } from '../../web/data/values/uncaught-errors.ts';
import { spentByUncaught } from '../../web/protocol/jobs/interpreter-crash.ts';
import { describeThrown } from '../item/describe-error.ts';

export class ExitOnUncaught {
  /** The listeners that the code has added with `process.on`. */
  readonly listeners: UncaughtListeners = {
    uncaughtException: new Set(),
    unhandledRejection: new Set(),
  };
  #fatal: { readonly error: unknown } | undefined;
  #interrupt: ((reason: unknown) => void) | undefined;
  #items = 0;

  report(error: unknown, origin: UncaughtOrigin, promise?: unknown): void {
    const { uncaughtException, unhandledRejection } = this.listeners;
    const isRejection = origin === 'unhandledRejection' && unhandledRejection.size > 0;
    const listeners = [...(isRejection ? unhandledRejection : uncaughtException)];
    if (listeners.length === 0) return this.#exit(error);
    try {
      for (const listener of listeners) listener(error, isRejection ? promise : origin);
    } catch (thrown) {
      if (isRejection) this.report(thrown, 'uncaughtException');
      else this.#exit(thrown);
    }
  }

  beginItem(): void {
    this.#items++;
    this.#throwIfExited();
  }

  #throwIfExited(): void {
    if (this.#fatal !== undefined) throw this.#reason;
  }

  /**
   * Settles as `work` does, but rejects on an uncaught error, because `work` may be waiting for the
   * callback that threw.
   */
  unlessExited<T>(work: PromiseLike<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#interrupt = reject;
      work.then(resolve, reject);
      this.#throwIfExited();
    });
  }

  #exit(error: unknown): void {
    this.#fatal ??= { error };
    this.#interrupt?.(this.#reason);
  }

  /**
   * The error for the running item. The callback that threw may be an earlier item's, so only the
   * first item of a sandbox is blamed.
   */
  get #reason(): unknown {
    if (this.#items <= 1) return this.#fatal?.error;
    const { name, message } = describeThrown(this.#fatal?.error, 0, '');
    return { name: spentByUncaught, message: `${name}: ${message}` };
  }
}
