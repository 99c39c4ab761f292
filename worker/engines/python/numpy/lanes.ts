// Operations on vectors for web/dev/build/numpy-loop-table.ts. They round just as NumPy's do.
import { hypot } from './env';

/** NumPy takes every byte but 0 for true, and writes 1. */
export function truth(x: v128): v128 {
  return i8x16.min_u(x, i8x16.splat(1));
}

export function widenBytes(x: v128): v128 {
  return i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(x));
}

/** WebAssembly's own maximum of floats would change a NaN's bits, and prefer 0 to -0. */
export function greater<T extends number>(x: v128, y: v128): v128 {
  if (isInteger<T>()) return v128.max<T>(x, y);
  return v128.bitselect(x, y, v128.or(v128.ge<T>(x, y), v128.ne<T>(x, x)));
}

export function lesser<T extends number>(x: v128, y: v128): v128 {
  if (isInteger<T>()) return v128.min<T>(x, y);
  return v128.bitselect(x, y, v128.or(v128.le<T>(x, y), v128.ne<T>(x, x)));
}

export function wrappedSum(x: v128, y: v128, sum: v128): v128 {
  return v128.and(v128.xor(x, sum), v128.xor(y, sum));
}

export function wrappedProduct(x: v128, y: v128, product: v128): v128 {
  const low = i64x2.extmul_low_i32x4_s(x, y);
  const high = i64x2.extmul_high_i32x4_s(x, y);
  return i32x4.ne(i32x4.shuffle(low, high, 1, 3, 5, 7), i32x4.shr_s(product, 31));
}

export function complexProduct(x: v128, y: v128): v128 {
  const first = f64x2.mul(f64x2.shuffle(x, x, 0, 0), y);
  const second = f64x2.mul(f64x2.shuffle(x, x, 1, 1), f64x2.shuffle(y, y, 1, 0));
  return f64x2.shuffle(f64x2.sub(first, second), f64x2.add(first, second), 0, 3);
}

/** The C library's `hypot`, which is called where it would scale its operands or take a shortcut. */
export function hypotenuse(x: v128, y: v128): v128 {
  const large = f64x2.pmax(f64x2.abs(x), f64x2.abs(y));
  const small = f64x2.pmin(f64x2.abs(y), f64x2.abs(x));
  const isZero = f64x2.eq(small, f64x2.splat(0));
  const isClose = f64x2.lt(large, f64x2.mul(small, f64x2.splat(1e18)));
  const isUsual = v128.and(isClose, f64x2.gt(small, f64x2.splat(1e-130)));
  // A NaN fails these tests, because it is `large` if it is `x`, and `small` if it is `y`.
  const isKnown = v128.and(v128.or(isUsual, isZero), f64x2.lt(large, f64x2.splat(1e150)));
  if (!i64x2.all_true(isKnown)) return hypotenuseByLane(x, y);
  const errors = f64x2.add(
    inline.always(errorOfSquare(small)),
    inline.always(errorOfSquare(large)),
  );
  const sum = f64x2.add(f64x2.add(errors, f64x2.mul(small, small)), f64x2.mul(large, large));
  return v128.bitselect(large, f64x2.sqrt(sum), isZero);
}

function hypotenuseByLane(x: v128, y: v128): v128 {
  const first = hypot(f64x2.extract_lane(x, 0), f64x2.extract_lane(y, 0));
  return f64x2(first, hypot(f64x2.extract_lane(x, 1), f64x2.extract_lane(y, 1)));
}

/** What rounding takes from `x * x`, by Dekker's splitting. */
function errorOfSquare(x: v128): v128 {
  const scaled = f64x2.mul(x, f64x2.splat(134217729));
  const high = f64x2.add(f64x2.sub(x, scaled), scaled);
  const low = f64x2.sub(x, high);
  const first = f64x2.sub(f64x2.mul(high, high), f64x2.mul(x, x));
  return f64x2.add(f64x2.add(first, f64x2.mul(f64x2.add(high, high), low)), f64x2.mul(low, low));
}
