// Reductions for web/dev/build/numpy-loop-table.ts. Each combines `count` elements into the one at
// `out`, or returns false to leave that to the former loop.
import { greater, lesser } from './lanes';
import { workspace } from './memory';

export function decline(_out: usize, _at: usize, _step: usize, _count: usize): bool {
  return false;
}

/** NumPy's pairwise summation, whose order decides how the sum is rounded. */
export function sumPairwise<T extends number>(
  out: usize,
  at: usize,
  step: usize,
  count: usize,
): bool {
  if (count >= 8 && step !== sizeof<T>()) return false;
  const sum =
    count < 8 ? inline.always(sumInTurn<T>(-0.0 as T, at, step, count)) : sumHalves<T>(at, count);
  store<T>(out, (load<T>(out) + sum) as T);
  return true;
}

function sumInTurn<T extends number>(sum: T, at: usize, step: usize, count: usize): T {
  for (; count > 0; count--, at += step) sum = (sum + load<T>(at)) as T;
  return sum;
}

function sumHalves<T extends number>(at: usize, count: usize): T {
  if (count > 128) {
    const half = (count / 2) & -8;
    return (sumHalves<T>(at, half) + sumHalves<T>(at + half * sizeof<T>(), count - half)) as T;
  }
  // Eight running sums take two vectors of float32, or four of float64.
  const isWide = sizeof<T>() === 8;
  let a = v128.load(at);
  let b = v128.load(at, 16);
  let c = isWide ? v128.load(at, 32) : a;
  let d = isWide ? v128.load(at, 48) : a;
  const end = at + (count & -8) * sizeof<T>();
  while ((at += 8 * sizeof<T>()) !== end) {
    a = v128.add<T>(a, v128.load(at));
    b = v128.add<T>(b, v128.load(at, 16));
    if (isWide) c = v128.add<T>(c, v128.load(at, 32));
    if (isWide) d = v128.add<T>(d, v128.load(at, 48));
  }
  let sums = addNeighbours<T>(a, b);
  sums = addNeighbours<T>(sums, isWide ? addNeighbours<T>(c, d) : sums);
  const sum = v128.extract_lane<T>(addNeighbours<T>(sums, sums), 0);
  return inline.always(sumInTurn<T>(sum, end, sizeof<T>(), count & 7));
}

function addNeighbours<T extends number>(x: v128, y: v128): v128 {
  if (sizeof<T>() === 8) return f64x2.add(f64x2.shuffle(x, y, 0, 2), f64x2.shuffle(x, y, 1, 3));
  return f32x4.add(f32x4.shuffle(x, y, 0, 2, 4, 6), f32x4.shuffle(x, y, 1, 3, 5, 7));
}

export function findGreatest<T extends number>(
  out: usize,
  at: usize,
  step: usize,
  count: usize,
): bool {
  return inline.always(findExtreme<T>(true, out, at, step, count));
}

export function findLeast<T extends number>(
  out: usize,
  at: usize,
  step: usize,
  count: usize,
): bool {
  return inline.always(findExtreme<T>(false, out, at, step, count));
}

function findExtreme<T extends number>(
  isMax: bool,
  out: usize,
  at: usize,
  step: usize,
  count: usize,
): bool {
  let a = v128.load_splat<T>(out);
  if (count < 8) {
    for (; count > 0; count--, at += step) {
      const x = v128.load_splat<T>(at);
      a = isMax ? inline.always(greater<T>(a, x)) : inline.always(lesser<T>(a, x));
    }
    v128.store_lane<T>(out, a, 0);
    return true;
  }
  if (step !== sizeof<T>() || count * step < 64) return false;
  let b = a;
  let unusual = inline.always(unordered<T>(a));
  // The last block may overlap the one before it.
  for (const last = at + count * step - 32; ; at = min(at + 32, last)) {
    const x = v128.load(at);
    const y = v128.load(at, 16);
    a = inline.always(extreme<T>(isMax, a, x));
    b = inline.always(extreme<T>(isMax, b, y));
    unusual = v128.or(
      unusual,
      v128.or(inline.always(unordered<T>(x)), inline.always(unordered<T>(y))),
    );
    if (at === last) break;
  }
  v128.store(workspace(), a);
  v128.store(workspace(), b, 16);
  for (let offset: usize = 0; offset < 32; offset += step)
    a = inline.always(extreme<T>(isMax, a, v128.load_splat<T>(workspace() + offset)));
  // NumPy's order of comparisons decides which of two zeros, or which NaN, it returns.
  if (v128.any_true(unusual) || (isFloat<T>() && v128.extract_lane<T>(a, 0) === 0)) return false;
  v128.store_lane<T>(out, a, 0);
  return true;
}

function extreme<T extends number>(isMax: bool, x: v128, y: v128): v128 {
  if (isFloat<T>()) return isMax ? v128.pmax<T>(x, y) : v128.pmin<T>(x, y);
  return isMax ? v128.max<T>(x, y) : v128.min<T>(x, y);
}

function unordered<T extends number>(x: v128): v128 {
  return isFloat<T>() ? v128.ne<T>(x, x) : i32x4.splat(0);
}

export function findAny(out: usize, at: usize, step: usize, count: usize): bool {
  if (step !== 1) return false;
  if (load<u8>(out) !== 0) return true;
  const end = at + count;
  while (end - at >= 16 && !v128.any_true(v128.load(at))) at += 16;
  while (at !== end && load<u8>(at) === 0) at++;
  store<u8>(out, u8(at !== end));
  return true;
}

export function findAll(out: usize, at: usize, step: usize, count: usize): bool {
  if (step !== 1) return false;
  if (load<u8>(out) === 0) return true;
  const end = at + count;
  while (end - at >= 16 && i8x16.all_true(v128.load(at))) at += 16;
  while (at !== end && load<u8>(at) !== 0) at++;
  store<u8>(out, u8(at === end));
  return true;
}
