// Lets one signal abort many calls.

/** The callbacks that each signal calls when it aborts. */
const groups = new WeakMap<AbortSignal, Set<() => void>>();

function abortGroup(this: AbortSignal): void {
  for (const abort of groups.get(this) ?? []) abort();
}

/**
 * Calls `abort` when the signal aborts, until the returned function is called. Any number of calls
 * share one listener, because Node warns of a leak when a signal has more than ten.
 */
export function onAbort(signal: AbortSignal, abort: () => void): () => void {
  const group = groups.get(signal) ?? new Set();
  groups.set(signal, group.add(abort));
  // Adding the same listener again has no effect.
  signal.addEventListener('abort', abortGroup);
  return () => {
    if (group.delete(abort) && group.size === 0) signal.removeEventListener('abort', abortGroup);
  };
}
