let firstFailure: Error | undefined;

/**
 * States an invariant that only a bug in the kernel can break: never a peer, a disk or a user.
 *
 * The kernel turns exceptions into faults and retries, which would hide the bug. So a failure also
 * raises an unhandled rejection, which no `catch` can intercept. That fails a test run, ends a Node
 * process, and is logged by a browser.
 */
export function assert(condition: boolean, invariant: string): asserts condition {
  if (condition) return;
  const error = new Error(`Assertion failed: ${invariant}`);
  firstFailure ??= error;
  void Promise.reject(error);
  throw error;
}

/**
 * Throws the first failure since the last call. For virtual clocks: they never yield to the event
 * loop, so Node would report the rejection only after the simulation has reported its result.
 */
export function rethrowFailedAssertion(): void {
  const error = firstFailure;
  firstFailure = undefined;
  if (error !== undefined) throw error;
}
