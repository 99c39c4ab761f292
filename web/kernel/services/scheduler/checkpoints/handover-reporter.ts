// Publishes the progress of uploading stopped items' states, for the donor to see. Items that stop
// together are shown as one handover.
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { HandoverProgress } from '../../../../protocol/contracts/scheduler.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import { tickMs } from '../timing.ts';

/** After this the part is released anyway, and others resume from the previous checkpoint. */
const handoverMsMax = 120_000;

export class HandoverReporter {
  readonly #sending = new Set<() => number>();
  #since = 0;
  #bytes = 0;
  #failed = false;
  readonly #timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly publish: (handOver: HandoverProgress) => void,
  ) {
    this.#timer = new Timer(clock, () => this.#report());
  }

  /** Waits, with a timeout, for `saving`, which resolves to whether others have the state. */
  async track(saving: Promise<boolean>, leftBytes: () => number): Promise<void> {
    if (this.#sending.size === 0)
      [this.#since, this.#bytes, this.#failed] = [this.clock.now(), 0, false];
    this.#sending.add(leftBytes);
    this.#bytes += leftBytes();
    this.#report();
    let saved = false;
    await waitAtMost(
      this.clock,
      handoverMsMax,
      saving.then((isStored) => void (saved = isStored)),
    );
    this.#failed ||= !saved;
    this.#sending.delete(leftBytes);
    this.#report();
  }

  #report(): void {
    const state = this.#sending.size > 0 ? 'sending' : this.#failed ? 'failed' : 'done';
    const leftBytes = [...this.#sending].reduce((sum, left) => sum + left(), 0);
    this.#bytes = Math.max(this.#bytes, leftBytes);
    this.publish({
      state,
      ms: Math.max(0, this.clock.now() - this.#since),
      bytes: this.#bytes,
      leftBytes,
    });
    this.#timer.restart(state === 'sending' ? tickMs : Infinity);
  }
}
