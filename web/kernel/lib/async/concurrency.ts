// Helpers for concurrent tasks.
import { FaultError } from '../outcome.ts';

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

/** For `catch`: an expected fault becomes undefined, a bug is rethrown. */
export function ignoreFault(error: unknown): undefined {
  if (error instanceof FaultError) return undefined;
  throw error;
}

/**
 * Runs `task` for each item, `width` at a time. After a failure no more are started; it is thrown
 * once the running ones have ended.
 */
export async function forEachConcurrently<T>(
  items: readonly T[],
  width: number,
  task: (item: T) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = [];
  let next = 0;
  const work = async () => {
    while (next < items.length && errors.length === 0)
      await task(items[next++]!).catch((error: unknown) => errors.push(error));
  };
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, work));
  if (errors.length > 0) throw errors[0];
}
