// Sends a batch on behalf of several callers, and bisects it on failure so that only the callers
// with invalid entries get the error.
import { LullError } from '../errors.ts';

/**
 * Runs `work` on the whole batch. If an entry is invalid or too large, retries each half
 * recursively, and calls `refuse` for the entries at fault. Any other error refuses the whole
 * batch. Never rejects.
 */
export async function bisectOnError<T>(
  all: readonly T[],
  work: (some: readonly T[]) => Promise<void>,
  refuse: (one: T, error: unknown) => void,
): Promise<void> {
  try {
    await work(all);
  } catch (error) {
    const isCausedByEntry =
      error instanceof LullError && (error.code === 'bad-input' || error.code === 'too-large');
    if (all.length === 1 || !isCausedByEntry) {
      for (const one of all) refuse(one, error);
      return;
    }
    const middle = all.length >> 1;
    for (const half of [all.slice(0, middle), all.slice(middle)])
      await bisectOnError(half, work, refuse);
  }
}
