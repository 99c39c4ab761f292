/** Subset of the Clock port. */
interface Timer {
  after(ms: number, run: () => void): () => void;
}

/**
 * Resolves when `work` is done or after `ms`, whichever comes first. On a timeout it calls
 * `onTimeout`; the work itself continues. Rejects if `work` rejects in time.
 */
export function waitAtMost(
  clock: Timer,
  ms: number,
  work: Promise<void>,
  onTimeout?: () => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(ms, () => {
      onTimeout?.();
      resolve();
    });
    void work.then(resolve, reject).finally(cancel);
  });
}
