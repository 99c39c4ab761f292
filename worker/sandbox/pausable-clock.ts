/** A monotonic clock, in milliseconds, that stands still while its sandbox is paused. */
export class PausableClock {
  readonly #realNow: () => number;
  #pausedAt: number | undefined;
  #pausedMs = 0;

  constructor(realNow: () => number) {
    this.#realNow = realNow;
  }

  readonly now = (): number => (this.#pausedAt ?? this.#realNow()) - this.#pausedMs;

  get isPaused(): boolean {
    return this.#pausedAt !== undefined;
  }

  /** The total length of the pauses that have ended. */
  get pausedMs(): number {
    return this.#pausedMs;
  }

  pause(): void {
    this.#pausedAt ??= this.#realNow();
  }

  resume(): void {
    if (this.#pausedAt !== undefined) this.#pausedMs += this.#realNow() - this.#pausedAt;
    this.#pausedAt = undefined;
  }
}
