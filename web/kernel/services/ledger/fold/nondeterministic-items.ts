// Detects when too many of a job's items are nondeterministic (rule 14).
import { countItems, intersect, union } from '../../../../lib/collections/range-list.ts';
import { nondeterministicItemsMin } from '../../../../protocol/limits.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { BatchFold } from './batch-fold.ts';

/**
 * How many nondeterministic items show that the job's function is: a run of `runMin`, or the most
 * of a prefix of the job. Undefined if none do. Unlike a share of the items decided so far, this
 * cannot be undone by results still in flight.
 */
function decisiveCount(nondeterministic: readonly Range[], runMin: number): number | undefined {
  const count = countItems(nondeterministic);
  if (union(nondeterministic).some(([first, end]) => end - first >= runMin)) return count;
  for (let items = nondeterministicItemsMin; items < 2 * count; items *= 2)
    if (2 * countItems(intersect(nondeterministic, [[0, items]])) > items) return count;
  return undefined;
}

/**
 * The items of a job that have failed because donors could not agree, in its root ledger or in
 * shards.
 */
export class NondeterministicItems {
  readonly #inShards: Range[] = [];
  #cached: { readonly failed: number; readonly count: number | undefined } | undefined;

  constructor(private readonly runMin: number) {}

  report(ranges: readonly Range[]): void {
    this.#inShards.push(...ranges);
    this.#cached = undefined;
  }

  /** Cached while `failed`, the count of all failed items, stays the same. */
  decisiveCount(
    failed: number,
    batches: readonly BatchFold[],
    votes: { readonly nondeterministic: readonly Range[] },
  ): number | undefined {
    if (this.#cached?.failed !== failed) {
      const runs = union([...votes.nondeterministic, ...this.#inShards]).flatMap((range) =>
        batches.flatMap((one) => [...one.decidedRuns(...range)]),
      );
      const nondeterministic = runs
        .filter(({ outcome }) => outcome === 'failed')
        .map(({ first, end }): Range => [first, end]);
      this.#cached = { failed, count: decisiveCount(nondeterministic, this.runMin) };
    }
    return this.#cached.count;
  }
}
