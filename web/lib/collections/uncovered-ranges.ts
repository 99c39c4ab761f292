// Finds the items that no range covers.
type Range = readonly [first: number, end: number];

/**
 * The parts of `spans` (ascending, not overlapping) that no range in `covers` (in any order)
 * covers, ascending.
 */
export function uncovered<P extends { readonly range: Range }>(
  spans: readonly P[],
  covers: readonly Range[],
): P[] {
  const sorted = covers.toSorted((a, b) => a[0] - b[0]);
  const open: P[] = [];
  let at = 0;
  let reach = -Infinity; // one past the last item covered by anything seen so far
  for (const span of spans) {
    let first = span.range[0];
    const end = span.range[1];
    while (first < end) {
      while (at < sorted.length && sorted[at]![0] <= first)
        reach = Math.max(reach, sorted[at++]![1]);
      if (reach > first) {
        first = Math.min(end, reach);
        continue;
      }
      const next = Math.min(end, sorted[at]?.[0] ?? end);
      open.push({ ...span, range: [first, next] });
      first = next;
    }
  }
  return open;
}
