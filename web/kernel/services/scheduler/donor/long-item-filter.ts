// Filters out repeatedly interrupted items, so that they go only to members that stay idle for
// longer than the items ran. Pure.
import type { LongItem } from '../../../protocol/contracts/ledger.ts';
import type { Range } from '../../../protocol/schemas.ts';

/**
 * `idleSeconds` is how long this machine usually stays idle, as in its offer; undefined until that
 * is known.
 */
export const itemsTooLongHere = (
  long: readonly LongItem[],
  idleSeconds: number | undefined,
): number[] =>
  idleSeconds === undefined
    ? []
    : long.filter(({ ranMs }) => ranMs >= idleSeconds * 1_000).map(({ item }) => item);

/** The spans without these items, which must be in ascending order. */
export function withoutItems<T extends { readonly range: Range }>(
  spans: readonly T[],
  items: readonly number[],
): T[] {
  if (items.length === 0) return [...spans];
  return spans.flatMap((span) => {
    const remaining: T[] = [];
    let first = span.range[0];
    for (const item of items) {
      if (item < first || item >= span.range[1]) continue;
      if (item > first) remaining.push({ ...span, range: [first, item] });
      first = item + 1;
    }
    if (first < span.range[1]) remaining.push({ ...span, range: [first, span.range[1]] });
    return remaining;
  });
}
