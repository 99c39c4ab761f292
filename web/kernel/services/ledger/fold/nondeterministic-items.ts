// Detects when too many of a job's items are nondeterministic (rule 14).
import { countItems, intersect, union } from '../../../lib/collections/range-list.ts';
import { nondeterministicItemsMin } from '../../../limits.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { BatchFold } from './batch-fold.ts';

/**
 * The length of a prefix of the job whose items are mostly nondeterministic; undefined if there is
 * none. Unlike a share of the items decided so far, this cannot be undone by results still in
 * flight.
 */
function nondeterministicPrefix(nondeterministic: readonly Range[]): number | undefined {
  for (let items = nondeterministicItemsMin; items < 2 * countItems(nondeterministic); items *= 2)
    if (2 * countItems(intersect(nondeterministic, [[0, items]])) > items) return items;
  return undefined;
}

/**
 * The items of a job that have failed because donors could not agree, in its root ledger or in
 * shards.
 */
export class NondeterministicItems {
  readonly #inShards: Range[] = [];
  #cached: { readonly failed: number; readonly prefix: number | undefined } | undefined;

  report(ranges: readonly Range[]): void {
    this.#inShards.push(...ranges);
    this.#cached = undefined;
  }

  /** Cached while `failed`, the count of all failed items, stays the same. */
  prefix(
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
      this.#cached = { failed, prefix: nondeterministicPrefix(nondeterministic) };
    }
    return this.#cached.prefix;
  }
}
