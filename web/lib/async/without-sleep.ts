/** Even a hidden page's timers fire once a second. */
const gapMsMax = 2_000;

/**
 * On Windows, and in a stopped process, monotonic time passes although nothing runs. This clock
 * leaves that out. While its time matters, it must be read at least once a second.
 */
export function withoutSleep(now: () => number): () => number {
  let readAt = now();
  let sleptMs = 0;
  return () => {
    const at = now();
    sleptMs += Math.max(0, at - readAt - gapMsMax);
    readAt = at;
    return at - sleptMs;
  };
}
