// Buffers the items decided since a result stream last read, so that the stream wakes immediately and fetches only those.
import { RangeSet, type Span } from '../kernel/lib/ranges.ts';
import type { Range } from '../kernel/protocol/schemas.ts';

export class News {
  #items = new RangeSet();
  #look: () => void = () => undefined;

  /** Registers itself in `all` until it is stopped. */
  constructor(private readonly all: Set<News>) {
    all.add(this);
  }

  stop(): void {
    this.all.delete(this);
  }

  tell(ranges: readonly Range[]): void {
    for (const range of ranges) this.#items.add(...range);
    this.#look();
  }

  take(): Span[] {
    const items = [...this.#items.spans()];
    this.#items = new RangeSet();
    return items;
  }

  /** Resolves when the buffer is not empty. */
  any(): Promise<void> {
    return this.#when(() => this.#items.size > 0);
  }

  /** Resolves when item `at` is in the buffer. */
  of(at: number): Promise<void> {
    return this.#when(() => this.#items.has(at));
  }

  /** Only one caller can wait at a time. */
  #when(isSo: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#look = () => {
        if (isSo()) resolve();
      };
      this.#look();
    });
  }
}
