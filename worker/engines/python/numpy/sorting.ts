// NumPy's `PyArray_SortFunc`s: a quicksort without the branches that random data makes unpredictable.
// Equal numbers have equal bits, so every algorithm gives the same result. NaN and -0 are exceptions,
// and arrays that have them are left to NumPy.
import { getSlot, Slot, TypeNumber, word } from './memory';

const shortCountMax: usize = 16;

export function sortInt32(at: usize, count: usize, _array: usize): i32 {
  return sort<i32>(TypeNumber.Int, at, count);
}

export function sortInt64(at: usize, count: usize, _array: usize): i32 {
  return sort<i64>(TypeNumber.LongLong, at, count);
}

export function sortFloat32(at: usize, count: usize, _array: usize): i32 {
  return sort<f32>(TypeNumber.Float, at, count);
}

export function sortFloat64(at: usize, count: usize, _array: usize): i32 {
  return sort<f64>(TypeNumber.Double, at, count);
}

function sort<T extends number>(type: TypeNumber, start: usize, count: usize): i32 {
  if (count < 2) return 0;
  const end = start + count * sizeof<T>();
  let descents: usize = 0;
  for (let at = start, previous = load<T>(at); at !== end; at += sizeof<T>()) {
    const value = load<T>(at);
    if (isFloat<T>() && !(abs(value) > 0) && reinterpret<u64>(value as f64) !== 0)
      return sortInNumpy(type, start, count);
    descents += usize(value < previous);
    previous = value;
  }
  // The branches of NumPy's sort are predictable if the elements are nearly in either order.
  if (min(descents, count - descents) < count / 16 && descents > 0)
    return sortInNumpy(type, start, count);
  if (descents > 0) quicksort<T>(type, start, end, 2 * (32 - clz(count as i32)));
  return 0;
}

function sortInNumpy(type: TypeNumber, at: usize, count: usize): i32 {
  return call_indirect<i32>(word(getSlot(Slot.Sorts), type) as u32, at, count, 0);
}

function quicksort<T extends number>(type: TypeNumber, start: usize, end: usize, depth: i32): void {
  for (; end - start > shortCountMax * sizeof<T>(); depth--) {
    const count = (end - start) / sizeof<T>();
    if (depth === 0) {
      // The pivots have been bad, and NumPy's sort takes n log n steps at worst.
      sortInNumpy(type, start, count);
      return;
    }
    const quarter = (count / 4) * sizeof<T>();
    const a = load<T>(start + quarter);
    const b = load<T>(start + 2 * quarter);
    const pivot = max(min(a, b), min(max(a, b), load<T>(start + 3 * quarter)));
    const middle = inline.always(partition<T>(start, end, pivot, false));
    quicksort<T>(type, start, middle, depth - 1);
    // If nothing is less than the pivot, its copies are split off.
    start = middle === start ? inline.always(partition<T>(start, end, pivot, true)) : middle;
  }
  for (let next = start + sizeof<T>(); next < end; next += sizeof<T>()) {
    let carried = v128.load_splat<T>(next);
    for (let at = next; at !== start; at -= sizeof<T>()) {
      const before = v128.load_splat<T>(at - sizeof<T>());
      v128.store_lane<T>(at, inline.always(larger<T>(before, carried)), 0);
      carried = inline.always(smaller<T>(before, carried));
    }
    v128.store_lane<T>(start, carried, 0);
  }
}

/** Moves the elements below the pivot to the front, and returns where the others begin. */
function partition<T extends number>(start: usize, end: usize, pivot: T, orEqual: bool): usize {
  for (let at = start; at !== end; at += sizeof<T>()) {
    const value = load<T>(at);
    store<T>(at, load<T>(start));
    store<T>(start, value);
    start += usize(orEqual ? value <= pivot : value < pivot) * sizeof<T>();
  }
  return start;
}

function smaller<T extends number>(x: v128, y: v128): v128 {
  if (isFloat<T>()) return v128.pmin<T>(x, y);
  return v128.bitselect(x, y, v128.lt<T>(x, y));
}

function larger<T extends number>(x: v128, y: v128): v128 {
  if (isFloat<T>()) return v128.pmax<T>(x, y);
  return v128.bitselect(y, x, v128.lt<T>(x, y));
}
