// How long one item has run in this tab, without pauses, and how far its saves have got.
import type { Clock } from '../../../../platform/ports.ts';

export class ItemProgress {
  /** `ranMs` at the latest state that others have. Negative if it resumed from a local state. */
  sentMs: number;
  /** `ranMs` when an upload was last tried, whatever came of it. */
  triedMs: number;
  /** `ranMs` from which the next local save is due. */
  localDueMs = 0;
  /** The step of the latest state that was taken. */
  savedStep: number;
  merges = 0;
  #earlierMs = 0;
  #runningSince: number | undefined;

  constructor(
    private readonly clock: Clock,
    readonly item: number,
    private readonly resumedStep: number,
    replicatedStep: number,
  ) {
    this.savedStep = resumedStep;
    this.sentMs = this.triedMs = replicatedStep - resumedStep;
  }

  get isRunning(): boolean {
    return this.#runningSince !== undefined;
  }

  get ranMs(): number {
    const since = this.#runningSince;
    return this.#earlierMs + (since === undefined ? 0 : this.clock.now() - since);
  }

  /** Its compute time across all donors, if it could resume from its furthest checkpoint. */
  get step(): number {
    return this.resumedStep + this.ranMs;
  }

  get unsentMs(): number {
    return this.ranMs - this.sentMs;
  }

  setRunning(isRunning: boolean): void {
    this.#earlierMs = this.ranMs;
    this.#runningSince = isRunning ? this.clock.now() : undefined;
  }
}
