// Times out the stragglers among the parallel deliveries of a segment's slices. Otherwise one slow
// connection, or a holder that accepts a byte at a time, would hold up every put in the group.
import type { Clock } from '../../../../platform/ports.ts';
import { failure, type Outcome } from '../../../../lib/outcome.ts';

export class StragglerTimeout {
  readonly #beganAt: number;
  #left: number;
  #late: (() => void) | undefined;
  readonly #over: Promise<Outcome<never>>;

  /**
   * @param graceMs how long a delivery may still take once half of the `count` are done; or as long
   * again as those took, if that is more
   */
  constructor(
    private readonly clock: Clock,
    private readonly count: number,
    private readonly graceMs: number,
  ) {
    this.#beganAt = clock.now();
    this.#left = count;
    this.#over = new Promise((resolve) => {
      this.#late = () =>
        resolve(failure('too-late', 'The member is much slower than the other holders.'));
    });
  }

  /** The outcome of the delivery, or 'too-late' if half of them were done long ago. */
  async race<T>(delivery: Promise<Outcome<T>>): Promise<Outcome<T>> {
    const outcome = await Promise.race([delivery, this.#over]);
    if (outcome.ok) this.#onDelivered();
    return outcome;
  }

  #onDelivered(): void {
    this.#left--;
    if (2 * this.#left > this.count || this.#late === undefined) return;
    const late = this.#late;
    this.#late = undefined;
    if (this.#left > 0)
      this.clock.after(Math.max(this.graceMs, this.clock.now() - this.#beganAt), late);
  }
}
