// NumPy's loops for its default integer. They wrap as the originals do, but also note that they did.
// Strides are in bytes, and negative ones wrap around.
import { compute, fits, Operation } from './arithmetic';
import { Slot, slotAddress, word } from './memory';

// NumPy's `PyUFuncGenericFunction`, named after the ufunc. Inlining removes the choice of operation.

export function add(args: usize, sizes: usize, steps: usize, _data: usize): void {
  const isSum = word(args, 0) === word(args, 2) && word(steps, 0) === 0 && word(steps, 2) === 0;
  if (isSum) sum(word(args, 0), word(args, 1), word(steps, 1), word(sizes, 0));
  else inline.always(elementwise(Operation.Add, 2, args, sizes, steps));
}

export function subtract(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Subtract, 2, args, sizes, steps));
}

export function multiply(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Multiply, 2, args, sizes, steps));
}

export function power(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Power, 2, args, sizes, steps));
}

export function left_shift(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.LeftShift, 2, args, sizes, steps));
}

export function lcm(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Lcm, 2, args, sizes, steps));
}

export function square(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Multiply, 1, args, sizes, steps));
}

export function negative(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Negative, 1, args, sizes, steps));
}

export function absolute(args: usize, sizes: usize, steps: usize, _data: usize): void {
  inline.always(elementwise(Operation.Absolute, 1, args, sizes, steps));
}

/** This serves `floor_divide` and `divmod`. Like `gcd`, it leaves the work to NumPy's own loop. */
export function quotient(args: usize, sizes: usize, steps: usize, original: usize): void {
  if (contains(1, -1, args, sizes, steps) && contains(0, i32.MIN_VALUE, args, sizes, steps))
    noteLowestNegated();
  call_indirect<void>(original as u32, args, sizes, steps, 0);
}

export function gcd(args: usize, sizes: usize, steps: usize, original: usize): void {
  call_indirect<void>(original as u32, args, sizes, steps, 0);
  if (contains(2, i32.MIN_VALUE, args, sizes, steps)) noteLowestNegated();
}

/** (n,k),(k,m)->(n,m) */
export function matmul(args: usize, sizes: usize, steps: usize, _data: usize): void {
  for (let row: usize = 0; row < word(sizes, 1); row++)
    for (let column: usize = 0; column < word(sizes, 3); column++)
      dots(
        args,
        sizes,
        steps,
        row * word(steps, 3),
        word(steps, 4),
        column * word(steps, 6),
        word(steps, 5),
        row * word(steps, 7) + column * word(steps, 8),
        word(sizes, 2),
      );
}

/** (n,k),(k)->(n) */
export function matvec(args: usize, sizes: usize, steps: usize, _data: usize): void {
  for (let row: usize = 0; row < word(sizes, 1); row++)
    dots(
      args,
      sizes,
      steps,
      row * word(steps, 3),
      word(steps, 4),
      0,
      word(steps, 5),
      row * word(steps, 6),
      word(sizes, 2),
    );
}

/** (k),(k,m)->(m) */
export function vecmat(args: usize, sizes: usize, steps: usize, _data: usize): void {
  for (let column: usize = 0; column < word(sizes, 2); column++)
    dots(
      args,
      sizes,
      steps,
      0,
      word(steps, 3),
      column * word(steps, 5),
      word(steps, 4),
      column * word(steps, 6),
      word(sizes, 1),
    );
}

/** (k),(k)->() */
export function vecdot(args: usize, sizes: usize, steps: usize, _data: usize): void {
  dots(args, sizes, steps, 0, word(steps, 3), 0, word(steps, 4), 0, word(sizes, 1));
}

/** NumPy's `PyArray_DotFunc`. */
export function dot(
  a: usize,
  aStep: usize,
  b: usize,
  bStep: usize,
  out: usize,
  length: usize,
  _array: usize,
): void {
  let total: i64 = 0;
  let isExact = true;
  for (; length > 0; length--, a += aStep, b += bStep) {
    total += (load<i32>(a) as i64) * (load<i32>(b) as i64);
    if (!fits(total)) isExact = false;
  }
  store<i32>(out, total as i32);
  if (!isExact) noteOverflow();
}

// NumPy's `PyArrayMethod_StridedLoop`, for the fast path of `ufunc.at`.

export function addAt(_context: usize, args: usize, sizes: usize, steps: usize, _data: usize): i32 {
  return inline.always(indexed(Operation.Add, args, sizes, steps));
}

export function subtractAt(
  _context: usize,
  args: usize,
  sizes: usize,
  steps: usize,
  _data: usize,
): i32 {
  return inline.always(indexed(Operation.Subtract, args, sizes, steps));
}

export function multiplyAt(
  _context: usize,
  args: usize,
  sizes: usize,
  steps: usize,
  _data: usize,
): i32 {
  return inline.always(indexed(Operation.Multiply, args, sizes, steps));
}

export function noteOverflow(): void {
  store<usize>(slotAddress(Slot.Overflowed), 1);
}

/** Lull 0.6.0 missed these overflows, so widening.py must tell them from the others. */
export function noteLowestNegated(): void {
  store<usize>(slotAddress(Slot.Overflowed), 2);
}

function contains(operand: i32, value: i32, args: usize, sizes: usize, steps: usize): bool {
  const step = word(steps, operand);
  let left = step === 0 ? min<usize>(word(sizes, 0), 1) : word(sizes, 0);
  for (let at = word(args, operand); left > 0; left--, at += step)
    if (load<i32>(at) === value) return true;
  return false;
}

function elementwise(
  operation: Operation,
  inputs: i32,
  args: usize,
  sizes: usize,
  steps: usize,
): void {
  let x = word(args, 0);
  let y = word(args, inputs - 1);
  let out = word(args, inputs);
  const xStep = word(steps, 0);
  const yStep = word(steps, inputs - 1);
  const outStep = word(steps, inputs);
  let lostBits: i64 = 0;
  for (let left = word(sizes, 0); left > 0; left--, x += xStep, y += yStep, out += outStep) {
    const result = inline.always(compute(operation, load<i32>(x) as i64, load<i32>(y) as i64));
    store<i32>(out, result as i32);
    lostBits |= result ^ (result as i32 as i64);
  }
  if (lostBits !== 0) noteOverflow();
}

function sum(out: usize, at: usize, step: usize, count: usize): void {
  let totals = i64x2.splat(0);
  for (; step === 4 && count >= 4; count -= 4, at += 16)
    totals = i64x2.add(totals, i64x2.add(v128.load32x2_s(at), v128.load32x2_s(at, 8)));
  let total =
    (load<i32>(out) as i64) + i64x2.extract_lane(totals, 0) + i64x2.extract_lane(totals, 1);
  for (; count > 0; count--, at += step) total += load<i32>(at) as i64;
  store<i32>(out, total as i32);
  if (!fits(total)) noteOverflow();
}

/** One element of the result, in each matrix of a stack. The offsets are within such a matrix. */
function dots(
  args: usize,
  sizes: usize,
  steps: usize,
  aOffset: usize,
  aStep: usize,
  bOffset: usize,
  bStep: usize,
  outOffset: usize,
  length: usize,
): void {
  for (let i: usize = 0; i < word(sizes, 0); i++) {
    const a = word(args, 0) + i * word(steps, 0) + aOffset;
    const b = word(args, 1) + i * word(steps, 1) + bOffset;
    dot(a, aStep, b, bStep, word(args, 2) + i * word(steps, 2) + outOffset, length, 0);
  }
}

/** The arguments are an array, indices and values. The fourth step is the array's length. */
function indexed(operation: Operation, args: usize, sizes: usize, steps: usize): i32 {
  for (let i: usize = 0; i < word(sizes, 0); i++) {
    const index = load<isize>(word(args, 1) + i * word(steps, 1));
    const at = word(args, 0) + (index < 0 ? index + word(steps, 3) : index) * word(steps, 0);
    const value = load<i32>(word(args, 2) + i * word(steps, 2));
    const result = inline.always(compute(operation, load<i32>(at) as i64, value as i64));
    store<i32>(at, result as i32);
    if (!fits(result)) noteOverflow();
  }
  return 0;
}
