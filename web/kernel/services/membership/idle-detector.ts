// Decides when this tab is idle: no work is pending, and nothing has happened for a while.
import { goneAfterMs } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';

/** Long enough for a suspicion to be refuted or confirmed at full pace. */
const idleAfterMs = goneAfterMs;

export class IdleDetector {
  /** A dormant tab takes no part in the work that it knows of, and never learns of its end. */
  isDormant = false;
  readonly #pending = new Set<string>();
  #activeAt: number;
  #isIdle = false;

  constructor(
    private readonly clock: Clock,
    private readonly changed: (idle: boolean) => void,
  ) {
    this.#activeAt = clock.now();
  }

  setWork(kind: string, pending: boolean): void {
    if (pending === this.#pending.has(kind)) return;
    if (pending) this.#pending.add(kind);
    else this.#pending.delete(kind);
    this.wake();
  }

  wake(): void {
    this.#activeAt = this.clock.now();
    this.check();
  }

  check(): void {
    const hasWork = this.#pending.size > 0 && !this.isDormant;
    const isIdle = !hasWork && this.clock.now() - this.#activeAt >= idleAfterMs;
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    this.changed(isIdle);
  }
}
