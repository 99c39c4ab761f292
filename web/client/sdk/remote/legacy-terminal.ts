// The installed CLI and gateway of release f0c8a37 load the site's current SDK and pair its results
// with their inputs by position.
import { missingResult } from '../../../data/text/csv/missing-result.ts';
import type { JobSpec, Result } from '../../api/types.ts';

/** Their hidden page has this title and global. Later releases use another global. */
export const isLegacyTerminal = (): boolean =>
  'terminal' in globalThis &&
  typeof Reflect.get(globalThis, 'terminal') === 'function' &&
  document.title === 'lull';

/** Fills each gap with failed results, so that result i is that of item i. */
export async function* withoutGaps(results: AsyncIterable<Result>): AsyncGenerator<Result, void> {
  let next = 0;
  for await (const result of results) {
    while (next < result.index) yield missingResult(next++);
    next++;
    yield result;
  }
}

/**
 * Their gateway cannot call `encodedResults()`, but it passes on the options that the current
 * lull.py adds to a job.
 */
export function legacyOptions(raw: JobSpec & { readonly encodedResults?: boolean }): {
  spec: JobSpec;
  encodedResults: boolean;
} {
  if (!isLegacyTerminal()) return { spec: raw, encodedResults: false };
  const { encodedResults = false, ...spec } = raw;
  return { spec, encodedResults };
}
