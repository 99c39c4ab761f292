// Time series with a fixed step in bounded memory: the oldest values are dropped.

export interface TimeSeries {
  readonly stepMs: number;
  readonly max: number;
  /** One value per step, oldest first. */
  readonly values: readonly number[];
}

export const emptySeries = (stepMs: number, max: number): TimeSeries => ({
  stepMs,
  max,
  values: [],
});

export function appendSample(series: TimeSeries, value: number): TimeSeries {
  return {
    ...series,
    values: [...series.values.slice(Math.max(0, series.values.length + 1 - series.max)), value],
  };
}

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
