// Spreads long computations over many tasks. The kernel and the user's input share the page's
// thread with them.

const sliceMs = 25;

/** A computation that yields wherever it may be interrupted, and returns its result. */
export type Steps<T> = Generator<void, T, void>;

/** Tells a loop when its slice of time is used up. */
export class TimeSlicer {
  #startedAt = performance.now();

  get isDue(): boolean {
    return performance.now() - this.#startedAt >= sliceMs;
  }

  /** Waits for a new task. A timer would not do, because a hidden tab's are throttled. */
  async pause(): Promise<void> {
    const { port1, port2 } = new MessageChannel();
    await new Promise((resolve) => {
      port1.onmessage = resolve;
      port2.postMessage(null);
    });
    port1.close();
    this.#startedAt = performance.now();
  }
}

/** @throws the signal's reason, once it has been aborted */
export async function runInSlices<T>(steps: Steps<T>, signal?: AbortSignal): Promise<T> {
  const slicer = new TimeSlicer();
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    if (!slicer.isDue) continue;
    await slicer.pause();
    signal?.throwIfAborted();
  }
}

export async function forEachInSlices<T>(
  items: Iterable<T>,
  visit: (item: T) => void,
): Promise<void> {
  const slicer = new TimeSlicer();
  for (const item of items) {
    visit(item);
    if (slicer.isDue) await slicer.pause();
  }
}
