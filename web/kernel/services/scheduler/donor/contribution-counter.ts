// Counts what this tab has contributed since it was opened, and its current rate. It counts like
// the receipts (receipt-store.ts): parts with at least one committed item, committed items, and all
// worker time, whatever its outcome.
export interface ContributionTotals {
  readonly parts: number;
  readonly items: number;
  readonly cpuMs: number;
  readonly itemsPerSecond: number;
}

const windowMs = 5_000;
const entriesMax = 4_096;

export class ContributionCounter {
  #parts = 0;
  #items = 0;
  #cpuMs = 0;
  readonly #recent: { at: number; items: number }[] = [];

  /** Counts a part of which something was committed. */
  addPart(): void {
    this.#parts++;
  }

  addWorkerTime(workerMs: number): void {
    this.#cpuMs += workerMs;
  }

  addItems(now: number, items: number): void {
    this.#items += items;
    this.#recent.push({ at: now, items });
    if (this.#recent.length > entriesMax) this.#recent.shift();
  }

  read(now: number): ContributionTotals {
    while (this.#recent.length > 0 && now - this.#recent[0]!.at > windowMs) this.#recent.shift();
    const items = this.#recent.reduce((sum, one) => sum + one.items, 0);
    return {
      parts: this.#parts,
      items: this.#items,
      cpuMs: this.#cpuMs,
      itemsPerSecond: items / (windowMs / 1_000),
    };
  }
}
