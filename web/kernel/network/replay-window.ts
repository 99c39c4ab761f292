// Replay protection for one sender: accepts each counter once, and rejects counters too far behind
// the highest.

export class ReplayWindow {
  #highest = 0;
  #seen = new Set<number>();

  constructor(private readonly width: number) {}

  /** True the first time that `counter` is offered, false afterwards. */
  accept(counter: number): boolean {
    if (counter <= this.#highest - this.width || this.#seen.has(counter)) return false;
    this.#seen.add(counter);
    if (counter > this.#highest) {
      this.#highest = counter;
      if (this.#seen.size > 2 * this.width)
        this.#seen = new Set([...this.#seen].filter((recent) => recent > counter - this.width));
    }
    return true;
  }
}
