// Makes PeerServer's timers stoppable: it starts two that re-arm for ever and offers no way to stop
// them. While its code runs, `setTimeout` is replaced by a wrapper that tracks these timers and
// those that their callbacks start, and starts none after `stop`. All this is synchronous, so no
// other code sees the replacement.

export class StoppableTimers {
  readonly #armed = new Set<NodeJS.Timeout>();
  #stopped = false;

  /** Runs `work`, which must be synchronous, and keeps track of the timers it starts. */
  track<T>(work: () => T): T {
    const nativeSetTimeout = globalThis.setTimeout;
    const trackedSetTimeout = (
      run: (...args: unknown[]) => void,
      ms?: number,
      ...args: unknown[]
    ): NodeJS.Timeout => {
      const timer = nativeSetTimeout(() => {
        this.#armed.delete(timer);
        this.track(() => run(...args));
      }, ms);
      if (this.#stopped) clearTimeout(timer);
      else this.#armed.add(timer);
      return timer;
    };
    globalThis.setTimeout = trackedSetTimeout as unknown as typeof setTimeout;
    try {
      return work();
    } finally {
      globalThis.setTimeout = nativeSetTimeout;
    }
  }

  stop(): void {
    this.#stopped = true;
    for (const timer of this.#armed) clearTimeout(timer);
    this.#armed.clear();
  }
}
