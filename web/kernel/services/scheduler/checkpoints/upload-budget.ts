// Rate-limits checkpoint uploads to a tenth of the donor's daily upload allowance.
import { DailyBudget } from './daily-budget.ts';

const share = 0.1;

export class CheckpointUploadBudget {
  readonly #budget: DailyBudget;
  #copies = 1;

  constructor(
    now: () => number,
    private readonly uploadMiBPerDay: () => number,
    private readonly uploadedMiBToday: () => number = () => 0,
  ) {
    this.#budget = new DailyBudget(now, () => share * this.#allowance());
  }

  /** When the next state may be sent. */
  get nextUploadAt(): number {
    return this.#budget.nextAt;
  }

  /** Whether a state of this size may be sent at all, in as many copies as the last one. */
  allows(stateBytes: number): boolean {
    const bytes = stateBytes * this.#copies;
    return (
      this.#budget.allows(bytes) && this.uploadedMiBToday() * 2 ** 20 + bytes <= this.#allowance()
    );
  }

  /** By default in as many copies as the last one. */
  recordUpload(stateBytes: number, copies = this.#copies): void {
    this.#copies = Math.max(1, copies);
    this.#budget.spend(stateBytes * copies);
  }

  #allowance(): number {
    return Math.max(1, this.uploadMiBPerDay()) * 2 ** 20;
  }
}
