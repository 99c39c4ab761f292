// An item's `task.signal`. Its timer starts on first use, because it costs more than a short item.
import type { StartTimer } from './pausable-timers.ts';

export class ItemTimeout {
  #controller: AbortController | undefined;
  #cancelTimer: (() => void) | undefined;
  #hasEnded = false;
  readonly #after: StartTimer;

  constructor(
    private readonly itemMs: number,
    private readonly startedAt: number,
    private readonly now: () => number,
    after: StartTimer,
  ) {
    this.#after = after;
  }

  get signal(): AbortSignal {
    const controller = (this.#controller ??= new AbortController());
    if (!this.#hasEnded)
      this.#cancelTimer ??= this.#after(this.startedAt + this.itemMs - this.now(), () =>
        controller.abort(
          new DOMException(`The item took longer than ${this.itemMs / 1000} s.`, 'TimeoutError'),
        ),
      );
    return controller.signal;
  }

  cancel(): void {
    this.#hasEnded = true;
    this.#cancelTimer?.();
  }
}
