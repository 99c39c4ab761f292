/** Deduplicates concurrent calls: returns the running task for `key`, or starts one. */
export function singleFlight<K, T>(
  running: Map<K, Promise<T>>,
  key: K,
  start: () => Promise<T>,
): Promise<T> {
  const existing = running.get(key);
  if (existing !== undefined) return existing;
  const work = start().finally(() => running.delete(key));
  running.set(key, work);
  return work;
}
