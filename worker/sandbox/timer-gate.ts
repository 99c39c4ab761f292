// Untrusted code may use a core only while an item or a call runs. Timers that come due at other
// times are deferred until the next one.
type Callback = (...args: unknown[]) => unknown;

export interface Timers {
  setTimeout(callback: Callback, ms?: number): number;
  setInterval(callback: Callback, ms?: number): number;
  clearTimeout(id: number): void;
  clearInterval(id: number): void;
  readonly AbortSignal: { timeout(ms: number): AbortSignal };
}

export class TimerGate {
  #isOpen = true;
  /** By timer, so that an interval is due once at most. */
  readonly #due = new Map<number, () => void>();

  /** Replaces the timers of `scope`. `report` gets what a deferred callback throws. */
  constructor(
    scope: Timers,
    private readonly report: (thrown: unknown) => void,
  ) {
    const gated =
      (set: Timers['setTimeout']) =>
      (callback: Callback, ms?: number, ...args: unknown[]) => {
        const run = () => callback(...args);
        const id: number = set(() => (this.#isOpen ? run() : this.#due.set(id, run)), ms);
        return id;
      };
    const setTimeout = gated(scope.setTimeout.bind(scope));
    const clear = scope.clearTimeout.bind(scope);
    scope.setTimeout = setTimeout;
    scope.setInterval = gated(scope.setInterval.bind(scope));
    scope.clearTimeout = scope.clearInterval = (id) => {
      this.#due.delete(id);
      clear(id);
    };
    scope.AbortSignal.timeout = (ms) => {
      const controller = new AbortController();
      setTimeout(() => controller.abort(new DOMException('signal timed out', 'TimeoutError')), ms);
      return controller.signal;
    };
  }

  open(): void {
    this.#isOpen = true;
    if (this.#due.size === 0) return;
    for (const [id, run] of this.#due) {
      this.#due.delete(id);
      try {
        run();
      } catch (thrown) {
        this.report(thrown);
      }
    }
  }

  close(): void {
    this.#isOpen = false;
  }
}
