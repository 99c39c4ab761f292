/** Measures how long a condition has held without a break. */
export class Stopwatch {
  #since: number | undefined;

  update(holds: boolean, now: number): void {
    this.#since = holds ? (this.#since ?? now) : undefined;
  }

  elapsedMs(now: number): number {
    return now - (this.#since ?? now);
  }
}
