// Publishes the progress of uploading stopped items' states, for the donor to see. Items that stop together are shown as one handover.
import { atMost } from '../../lib/at-most.ts';
import type { Cancel, Clock } from '../../platform.ts';
import type { HandOver } from '../../protocol/contracts/scheduler.ts';

/** After this the part is released anyway, and others resume from the previous checkpoint. */
const handOverMsMax = 120_000;
const tellEveryMs = 500;

export class HandOvers {
  readonly #sending = new Set<() => number>();
  #since = 0;
  #bytes = 0;
  #failed = false;
  #timer: Cancel | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly publish: (handOver: HandOver) => void,
  ) {}

  /** Waits, with a timeout, for `saving`, which resolves to whether others have the state. */
  async follow(saving: Promise<boolean>, leftBytes: () => number): Promise<void> {
    if (this.#sending.size === 0) [this.#since, this.#bytes, this.#failed] = [this.clock.now(), 0, false];
    this.#sending.add(leftBytes);
    this.#bytes += leftBytes();
    this.#tell();
    let saved = false;
    await atMost(
      this.clock,
      handOverMsMax,
      saving.then((kept) => void (saved = kept)),
    );
    this.#failed ||= !saved;
    this.#sending.delete(leftBytes);
    this.#tell();
  }

  #tell(): void {
    this.#timer?.();
    const state = this.#sending.size > 0 ? 'sending' : this.#failed ? 'failed' : 'done';
    const leftBytes = [...this.#sending].reduce((sum, left) => sum + left(), 0);
    this.#bytes = Math.max(this.#bytes, leftBytes);
    this.publish({ state, ms: Math.max(0, this.clock.now() - this.#since), bytes: this.#bytes, leftBytes });
    if (state === 'sending') this.#timer = this.clock.after(tellEveryMs, () => this.#tell());
  }
}
