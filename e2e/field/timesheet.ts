// Accounts for every second of one volunteer.

/** Donated time is all time in which the donor allows work, whether or not it has any. */
export const donatedStates = { running: 'donated, running', waiting: 'donated, waiting' };

export class Timesheet {
  readonly #changes = [{ state: 'offline', at: performance.now() }];

  enter(state: string): void {
    this.#changes.push({ state, at: performance.now() });
  }

  /** The seconds that these volunteers have spent in each state since `sinceMs`. */
  static total(sheets: readonly Timesheet[], sinceMs: number): Map<string, number> {
    const seconds = new Map<string, number>();
    for (const sheet of sheets)
      for (const [index, { state, at }] of sheet.#changes.entries()) {
        const ms = (sheet.#changes[index + 1]?.at ?? performance.now()) - Math.max(at, sinceMs);
        if (ms > 0) seconds.set(state, (seconds.get(state) ?? 0) + ms / 1_000);
      }
    return seconds;
  }
}
