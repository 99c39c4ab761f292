// The apps of a tab take turns on the cores that its person allows, first come first served.
import type { Clock } from '../../platform.ts';

export class Cores {
  readonly #waiting: (() => void)[] = [];
  #busy = 0;
  #allowed = 1;
  #shareOfTime = 100;

  constructor(private readonly clock: Clock) {}

  /** With no core allowed the sandboxes are killed, and those that wait here still need a turn to find that out. */
  limit(allowed: number, shareOfTime: number): void {
    [this.#allowed, this.#shareOfTime] = [Math.max(1, allowed), shareOfTime];
    this.#admit();
  }

  /** Afterwards the core rests for the rest of its share of time. The result does not wait for that. */
  async use(work: () => Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
      this.#admit();
    });
    const beganAt = this.clock.now();
    try {
      await work();
    } finally {
      const restMs = (this.clock.now() - beganAt) * (100 / this.#shareOfTime - 1);
      if (restMs > 0) this.clock.after(restMs, () => this.#free());
      else this.#free();
    }
  }

  #free(): void {
    this.#busy--;
    this.#admit();
  }

  #admit(): void {
    for (; this.#busy < this.#allowed && this.#waiting.length > 0; this.#busy++) this.#waiting.shift()!();
  }
}
