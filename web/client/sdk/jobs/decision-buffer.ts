// Buffers the items decided since a result stream last read, so that the stream wakes immediately
// and fetches only those.
import { RangeSet, type Span } from '../../../kernel/lib/collections/range-map.ts';
import type { Range } from '../../../kernel/protocol/schemas.ts';

export class DecisionBuffer {
  #items = new RangeSet();
  #checkWaiter: () => void = () => undefined;

  /** Registers itself in `all` until it is stopped. */
  constructor(private readonly all: Set<DecisionBuffer>) {
    all.add(this);
  }

  stop(): void {
    this.all.delete(this);
  }

  add(ranges: readonly Range[]): void {
    for (const range of ranges) this.#items.add(...range);
    this.#checkWaiter();
  }

  take(): Span[] {
    const items = [...this.#items.spans()];
    this.#items = new RangeSet();
    return items;
  }

  /** Resolves when the buffer is not empty. */
  waitForAny(): Promise<void> {
    return this.#when(() => this.#items.size > 0);
  }

  /** Resolves when item `at` is in the buffer. */
  waitFor(at: number): Promise<void> {
    return this.#when(() => this.#items.has(at));
  }

  /** Only one caller can wait at a time. */
  #when(predicate: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#checkWaiter = () => {
        if (predicate()) resolve();
      };
      this.#checkWaiter();
    });
  }
}
