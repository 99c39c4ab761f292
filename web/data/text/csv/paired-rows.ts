// Pairs results with their inputs by index. A job that is running, or has ended early, has gaps in
// its results.
import { missingResult } from './missing-result.ts';
import { isRow } from './results-table.ts';

/** What `job.inputs()` returns for an input that no member holds, as after a cancel. */
export const unknownInput = '(the input can no longer be fetched)';

/** The most inputs that the SDK returns per call. */
const pageItems = 2_000;

type MissingResult = ReturnType<typeof missingResult>;

/**
 * The lines of a results table in input order: `outcomes[i]` belongs to `rows[i]`. Items without a
 * result are omitted, unless some input cannot be shown in cells. Then they get a placeholder, so
 * that line i is item i.
 */
export async function pairedRows<R extends { readonly index: number }>(
  results: readonly R[],
  inputs: (from: number, max: number) => Promise<readonly unknown[]>,
): Promise<{ rows: unknown[]; outcomes: (R | MissingResult)[] }> {
  const outcomes = results.toSorted((a, b) => a.index - b.index);
  const end = (outcomes.at(-1)?.index ?? -1) + 1;
  const rows: unknown[] = [];
  let page = { first: -pageItems, items: [] as readonly unknown[] };
  for (const { index } of outcomes) {
    if (index >= page.first + pageItems)
      page = { first: index, items: await inputs(index, Math.min(pageItems, end - index)) };
    rows.push(rowOf(page.items[index - page.first]));
  }
  if (rows.every((row) => isRow(row))) return { rows, outcomes };
  const padded = {
    rows: Array.from({ length: end }),
    outcomes: Array.from({ length: end }, (_, index): R | MissingResult => missingResult(index)),
  };
  for (const [at, outcome] of outcomes.entries()) {
    padded.rows[outcome.index] = rows[at];
    padded.outcomes[outcome.index] = outcome;
  }
  return padded;
}

function rowOf(item: unknown): unknown {
  if (item === unknownInput) return undefined;
  return typeof item === 'object' ? item : { item };
}
