import type { Running } from '../../protocol/contracts/executor.ts';

/** The cores computing in this tab. Parts that wait, or are throttled, do not count. */
export const countBusyCores = (running: readonly Pick<Running, 'phase' | 'throttled'>[]): number =>
  running.filter(({ phase, throttled }) => phase === 'running' && !throttled).length;

/** The time-weighted mean number of busy cores. */
export class BusyCores {
  #cores = 0;
  #busyMs = 0;
  #updatedAtMs: number;
  #readAtMs: number;

  constructor(nowMs: number) {
    this.#updatedAtMs = this.#readAtMs = nowMs;
  }

  /** Records the number of busy cores from now on. */
  update(cores: number, nowMs: number): void {
    this.#busyMs += this.#cores * (nowMs - this.#updatedAtMs);
    this.#updatedAtMs = nowMs;
    this.#cores = cores;
  }

  /** The mean since the previous call. */
  mean(nowMs: number): number {
    this.update(this.#cores, nowMs);
    const mean = nowMs > this.#readAtMs ? this.#busyMs / (nowMs - this.#readAtMs) : this.#cores;
    this.#busyMs = 0;
    this.#readAtMs = nowMs;
    return mean;
  }
}
