// An item's `task.signal`. Its timer starts on first use, because it costs more than a short item.
import type { StartTimer } from './pausable-timers.ts';
import type { ReadTime } from './read-time.ts';

export class ItemTimeout {
  #controller: AbortController | undefined;
  #cancelTimer: (() => void) | undefined;
  #hasEnded = false;
  readonly #after: StartTimer;
  readonly #excusedBeforeMs: number;

  constructor(
    private readonly itemMs: number,
    private readonly startedAt: number,
    private readonly now: () => number,
    after: StartTimer,
    private readonly readTime: Pick<ReadTime, 'excusedMs'>,
  ) {
    this.#after = after;
    this.#excusedBeforeMs = readTime.excusedMs;
  }

  get signal(): AbortSignal {
    const controller = (this.#controller ??= new AbortController());
    if (!this.#hasEnded && this.#cancelTimer === undefined) this.#startTimer(controller);
    return controller.signal;
  }

  cancel(): void {
    this.#hasEnded = true;
    this.#cancelTimer?.();
  }

  #startTimer(controller: AbortController): void {
    const { excusedMs } = this.readTime;
    const deadline = this.startedAt + this.itemMs + excusedMs - this.#excusedBeforeMs;
    this.#cancelTimer = this.#after(deadline - this.now(), () => {
      if (this.readTime.excusedMs > excusedMs) return this.#startTimer(controller);
      return controller.abort(
        new DOMException(`The item took longer than ${this.itemMs / 1000} s.`, 'TimeoutError'),
      );
    });
  }
}
