// Sorts rows in steps. The built-in sort cannot be interrupted, so it gets only short runs, which
// are then merged.
import type { Steps } from '../../shell/time-slices.ts';
import { compareKeys, sortKeyOf, type SortKey } from './cell-order.ts';

const stepRows = 512;

/** Rows with equal cells keep their order. Those without a cell come last, in both directions. */
export function* sortRows<Row>(
  rows: readonly Row[],
  cellOf: (row: Row) => unknown,
  descending: boolean,
): Steps<Row[]> {
  const keys: SortKey[] = [];
  const present: Row[] = [];
  const missing: Row[] = [];
  for (let i = 0; i < rows.length; i++) {
    const key = sortKeyOf(cellOf(rows[i]!));
    if (key !== undefined) keys.push(key);
    (key === undefined ? missing : present).push(rows[i]!);
    if (i % stepRows === 0) yield;
  }
  const sign = descending ? -1 : 1;
  const order = yield* mergeSort(keys.length, (a, b) => sign * compareKeys(keys[a], keys[b]));
  const sorted: Row[] = [];
  for (const position of order) if (sorted.push(present[position]!) % stepRows === 0) yield;
  return sorted.concat(missing);
}

/** Sorts the numbers below `size`, stably. */
function* mergeSort(size: number, compare: (a: number, b: number) => number): Steps<Uint32Array> {
  let from = new Uint32Array(size).map((_, i) => i);
  let to = new Uint32Array(size);
  for (let first = 0; first < size; first += stepRows) {
    from.subarray(first, first + stepRows).sort(compare);
    yield;
  }
  for (let width = stepRows; width < size; width *= 2) {
    for (let first = 0; first < size; first += 2 * width) {
      const [middle, end] = [Math.min(size, first + width), Math.min(size, first + 2 * width)];
      for (let [at, left, right] = [first, first, middle]; at < end; at++) {
        const isLeft = right === end || (left < middle && compare(from[left]!, from[right]!) <= 0);
        to[at] = from[isLeft ? left++ : right++]!;
        if (at % stepRows === 0) yield;
      }
    }
    [from, to] = [to, from];
  }
  return from;
}
