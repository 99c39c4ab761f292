// Paces transfers to a number of bytes per day. The budget lasts the whole day, because the less of
// it remains, the longer the pause between transfers.
const dayMs = 24 * 3_600_000;
/** The rate is set so that the remaining budget would last this long. */
const horizonMs = 3_600_000;
/** A handover cannot wait, so it may overdraw the budget, up to this multiple. */
const overdraftMax = 2;

export class DailyBudget {
  #spent = 0;
  #at = 0;
  #nextAt = -Infinity;

  constructor(
    private readonly now: () => number,
    private readonly bytesPerDay: () => number,
  ) {}

  /** When the next periodic transfer may begin. */
  get nextAt(): number {
    return this.#nextAt;
  }

  /** Whether this much may be transferred at all. */
  allows(bytes: number): boolean {
    return this.#spentAt(this.now()) + bytes <= overdraftMax * this.bytesPerDay();
  }

  spend(bytes: number): void {
    const now = this.now();
    const perDay = this.bytesPerDay();
    this.#spent = this.#spentAt(now);
    this.#at = now;
    const perMs = Math.max(perDay / dayMs, (perDay - this.#spent) / horizonMs);
    this.#spent += bytes;
    this.#nextAt = Math.max(this.#nextAt, now) + bytes / perMs;
  }

  #spentAt(now: number): number {
    return Math.max(0, this.#spent - ((now - this.#at) * this.bytesPerDay()) / dayMs);
  }
}
