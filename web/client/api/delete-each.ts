import { forEachConcurrently } from '../../lib/async/for-each-concurrently.ts';

const concurrentDeletionsMax = 8;

/** Tries every id, and resolves with the error message of each one that failed. */
export async function deleteEach(
  ids: readonly string[],
  remove: (id: string) => Promise<void>,
): Promise<Map<string, string>> {
  const failures = new Map<string, string>();
  await forEachConcurrently(ids, concurrentDeletionsMax, (id) =>
    remove(id).catch((error: unknown) => {
      failures.set(id, error instanceof Error ? error.message : String(error));
    }),
  );
  return failures;
}
