// Buffers the items decided since a result stream last read, so that the stream wakes immediately
// and fetches only those.
import { RangeSet, type Span } from '../../../lib/collections/range-map.ts';

export class DecisionBuffer {
  #items = new RangeSet();
  #checkWaiter: () => void = () => undefined;

  add(ranges: readonly Span[]): void {
    for (const range of ranges) this.#items.add(...range);
    this.#checkWaiter();
  }

  take(): Span[] {
    const items = [...this.#items.spans()];
    this.#items = new RangeSet();
    return items;
  }

  /** Resolves when item `at`, or else any item, is in the buffer. For one caller at a time. */
  waitFor(at?: number): Promise<void> {
    return new Promise((resolve) => {
      this.#checkWaiter = () => {
        if (at === undefined ? this.#items.size > 0 : this.#items.has(at)) resolve();
      };
      this.#checkWaiter();
    });
  }
}
