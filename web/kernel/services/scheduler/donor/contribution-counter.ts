// Counts what this tab has contributed since it was opened, and its current rate. It counts like
// the receipts (receipt-store.ts): parts with at least one committed item, committed items, and all
// worker time, whatever its outcome.
import type { Contribution } from '../../../../platform/ports.ts';

export interface ContributionTotals extends Readonly<Omit<Contribution, 'failed'>> {
  readonly itemsPerSecond: number;
}

const windowMs = 5_000;
const entriesMax = 4_096;

export class ContributionCounter {
  readonly #recent: { at: number; items: number }[] = [];

  constructor(
    private readonly totals: Contribution = { parts: 0, items: 0, failed: 0, cpuMs: 0 },
  ) {}

  /** Counts a part of which something was committed. */
  addPart(): void {
    this.totals.parts++;
  }

  addWorkerTime(workerMs: number): void {
    this.totals.cpuMs += workerMs;
  }

  /** The number of committed items that failed, which the totals include. */
  get failed(): number {
    return this.totals.failed;
  }

  addItems(now: number, items: number, failed: number): void {
    this.totals.failed += failed;
    this.totals.items += items;
    this.#recent.push({ at: now, items });
    if (this.#recent.length > entriesMax) this.#recent.shift();
  }

  read(now: number): ContributionTotals {
    while (this.#recent.length > 0 && now - this.#recent[0]!.at > windowMs) this.#recent.shift();
    const items = this.#recent.reduce((sum, one) => sum + one.items, 0);
    const { parts, cpuMs } = this.totals;
    return { parts, items: this.totals.items, cpuMs, itemsPerSecond: items / (windowMs / 1_000) };
  }
}
