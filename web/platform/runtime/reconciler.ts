// Keyed retries with backoff. The owner calls `attempt` for whatever is missing, as often as it
// likes, and the reconciler decides whether it is time to act.
import { backoffMs } from '../../lib/async/backoff.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { Backoff } from './retry.ts';
import type { Scope } from './scope.ts';

export interface RetryPolicy extends Backoff {
  /** The pause after a success. With Infinity, a key succeeds only once. */
  readonly repeatMs: number;
  /** Beyond this many keys, the oldest are forgotten. */
  readonly keysMax?: number;
}

export class Reconciler<K> {
  /** `dueAt` is Infinity while an attempt runs. */
  readonly #states = new Map<K, { dueAt: number; failures: number }>();

  constructor(
    private readonly scope: Scope,
    private readonly policy: RetryPolicy,
  ) {}

  /**
   * Runs `work`, which resolves to whether it succeeded, unless the key is in progress or pausing,
   * or the scope is closed. A new key first pauses for `delayMs`. If `work` throws, that is a bug,
   * and the key is not retried.
   */
  async attempt(key: K, work: () => Promise<boolean>, delayMs = 0): Promise<void> {
    const { scope } = this;
    const { retryMs, retryMsMax, repeatMs, keysMax = Infinity } = this.policy;
    const state = this.#states.get(key) ?? { dueAt: scope.now() + delayMs, failures: 0 };
    evictOldest(this.#states.set(key, state), keysMax);
    if (scope.isClosed || scope.now() < state.dueAt) return;
    state.dueAt = Infinity;
    state.failures = (await work()) ? 0 : state.failures + 1;
    state.dueAt =
      scope.now() +
      (state.failures === 0 ? repeatMs : backoffMs(state.failures, retryMs, retryMsMax));
  }

  /** Forgets all other keys. */
  retainOnly(isNeeded: (key: K) => boolean): void {
    for (const key of this.#states.keys()) if (!isNeeded(key)) this.#states.delete(key);
  }
}
