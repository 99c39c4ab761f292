// Rate-limits checkpoint uploads to a tenth of the donor's daily upload allowance. The budget lasts
// the whole day, because the less of it remains, the longer the pause between uploads.
const share = 0.1;
/** A handover cannot wait, so it may overdraw the budget, up to this share of the allowance. */
const shareMax = 0.2;
const dayMs = 24 * 3_600_000;
/** The rate is set so that the remaining budget would last this long. */
const horizonMs = 3_600_000;

export class CheckpointUploadBudget {
  #spent = 0;
  #at = 0;
  #copies = 1;
  #nextUploadAt = -Infinity;

  constructor(
    private readonly now: () => number,
    private readonly uploadMiBPerDay: () => number,
    private readonly uploadedMiBToday: () => number = () => 0,
  ) {}

  /** When the next state may be sent. */
  get nextUploadAt(): number {
    return this.#nextUploadAt;
  }

  /** Whether a state of this size may be sent at all, in as many copies as the last one. */
  allows(stateBytes: number): boolean {
    const bytes = stateBytes * this.#copies;
    const allowance = this.#allowance();
    return (
      this.#spentAt(this.now()) + bytes <= shareMax * allowance &&
      this.uploadedMiBToday() * 2 ** 20 + bytes <= allowance
    );
  }

  recordUpload(stateBytes: number, copies = 1): void {
    const now = this.now();
    const bytes = stateBytes * copies;
    const perDay = share * this.#allowance();
    this.#copies = Math.max(1, copies);
    this.#spent = this.#spentAt(now);
    this.#at = now;
    const perMs = Math.max(perDay / dayMs, (perDay - this.#spent) / horizonMs);
    this.#spent += bytes;
    this.#nextUploadAt = Math.max(this.#nextUploadAt, now) + bytes / perMs;
  }

  #allowance(): number {
    return Math.max(1, this.uploadMiBPerDay()) * 2 ** 20;
  }

  #spentAt(now: number): number {
    return Math.max(0, this.#spent - ((now - this.#at) * share * this.#allowance()) / dayMs);
  }
}
