// Time series with a fixed step in bounded memory: the oldest values are dropped.

export interface Series {
  readonly stepMs: number;
  readonly max: number;
  /** One value per step, oldest first. */
  readonly values: readonly number[];
}

export const emptySeries = (stepMs: number, max: number): Series => ({ stepMs, max, values: [] });

export function append(series: Series, value: number): Series {
  return { ...series, values: [...series.values.slice(Math.max(0, series.values.length + 1 - series.max)), value] };
}

/** The time-weighted mean number of busy cores. */
export class BusyCores {
  #cores = 0;
  #busyMs = 0;
  #toldAtMs: number;
  #readAtMs: number;

  constructor(nowMs: number) {
    this.#toldAtMs = this.#readAtMs = nowMs;
  }

  /** Records the number of busy cores from now on. */
  are(cores: number, nowMs: number): void {
    this.#busyMs += this.#cores * (nowMs - this.#toldAtMs);
    this.#toldAtMs = nowMs;
    this.#cores = cores;
  }

  /** The mean since the previous call. */
  mean(nowMs: number): number {
    this.are(this.#cores, nowMs);
    const mean = nowMs > this.#readAtMs ? this.#busyMs / (nowMs - this.#readAtMs) : this.#cores;
    this.#busyMs = 0;
    this.#readAtMs = nowMs;
    return mean;
  }
}
