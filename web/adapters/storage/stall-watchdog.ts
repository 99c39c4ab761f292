// Notices a database that has stopped responding. Its tab would otherwise stay in every quorum of
// its group, and never cast a vote.

const checkEveryMs = 5_000;
/** Checks are counted instead of time, so that a machine's sleep counts as only one. */
const idleChecksMax = 12;
export const stalledAfterMs = checkEveryMs * idleChecksMax;

export class StallWatchdog {
  readonly #pending = new Set<(error: Error) => void>();
  #idleChecks = 0;
  #timer: ReturnType<typeof setInterval> | undefined;

  /** `onStall` is called once requests are pending and none has ended for `stalledAfterMs`. */
  constructor(private readonly onStall: () => void) {}

  /** Settles like `request`, or rejects after `onStall` has been called. */
  watch<T>(request: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending.add(reject);
      this.#timer ??= setInterval(() => this.#check(), checkEveryMs);
      const onEnd = () => {
        this.#pending.delete(reject);
        this.#idleChecks = 0;
      };
      request.then(onEnd, onEnd);
      request.then(resolve, reject);
    });
  }

  #check(): void {
    if (this.#pending.size > 0 && ++this.#idleChecks < idleChecksMax) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    if (this.#pending.size === 0) return;
    this.onStall();
    for (const reject of this.#pending) reject(new Error('The database does not respond.'));
    this.#pending.clear();
  }
}
