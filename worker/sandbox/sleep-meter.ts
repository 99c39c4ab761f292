// Takes the machine's sleep out of what a Worker has measured. The Worker cannot tell a sleep from
// a long synchronous item, but the relay can, because only a sleep interrupts the page's pings.
import { withoutSleep } from '../../web/lib/async/without-sleep.ts';
import type { SandboxResults } from '../../web/protocol/sandbox/sandbox-types.ts';

const sleepsMax = 256;

export class SleepMeter {
  readonly #awakeNow: () => number;
  readonly #sleeps: { readonly from: number; readonly ms: number }[] = [];
  #readAt = 0;
  #sleptMs = 0;

  /** `now` must stand still whenever the Worker's clock does. */
  constructor(now: () => number) {
    this.#awakeNow = withoutSleep(() => (this.#readAt = now()));
  }

  /**
   * Returns the time without sleep. While an item runs, this must be called at least once a second.
   */
  now(): number {
    const awakeAt = this.#awakeNow();
    const ms = Math.round(this.#readAt - awakeAt - this.#sleptMs);
    if (ms > 0) {
      this.#sleptMs += ms;
      if (this.#sleeps.push({ from: this.#readAt - ms, ms }) > sleepsMax) this.#sleeps.shift();
    }
    return awakeAt;
  }

  /**
   * Corrects results that have just arrived. Only their last item can contain a sleep, because the
   * Worker sends a long item's result as soon as it has it.
   */
  deduct(measured: SandboxResults): { results: SandboxResults; sleptMs: number } {
    const { tookMs, metered } = measured;
    const lastMs = tookMs.at(-1)!;
    const sleptMs = this.#sleptWithin(lastMs);
    if (sleptMs === 0) return { results: measured, sleptMs };
    const results = { ...measured, tookMs: tookMs.with(-1, Math.max(0, lastMs - sleptMs)) };
    if (metered?.used.memoryMiBMs === undefined) return { results, sleptMs };
    const memoryMiBMs = metered.used.memoryMiBMs * Math.max(0, 1 - sleptMs / lastMs);
    const used = { ...metered.used, memoryMiBMs };
    return { results: { ...results, metered: { ...metered, used } }, sleptMs };
  }

  #sleptWithin(lastMs: number): number {
    this.now();
    const began = this.#readAt - lastMs;
    return this.#sleeps.reduce((sum, { from, ms }) => sum + (from >= began ? ms : 0), 0);
  }
}
