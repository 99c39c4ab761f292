// Arithmetic on 32-bit operands in which an overflow shows. A result is exact if it fits in 32 bits.
// Otherwise it is outside their range, and its low half is what NumPy would have computed.

export enum Operation {
  Add,
  Subtract,
  Multiply,
  Power,
  LeftShift,
  Lcm,
  Negative,
  Absolute,
  /** Only the quotient by -1 is computed, because every other one fits. */
  Quotient,
  /** One whose result always fits if its operands do. */
  Bounded,
}

const tooLarge: i64 = (1 as i64) << 40;

export function fits(value: i64): bool {
  return value === (value as i32 as i64);
}

export function compute(operation: Operation, x: i64, y: i64): i64 {
  if (operation === Operation.Add) return x + y;
  if (operation === Operation.Subtract) return x - y;
  if (operation === Operation.Multiply) return x * y;
  if (operation === Operation.Power) return power(x, y);
  if (operation === Operation.LeftShift) return x << ((y as u64) > 32 ? 32 : y);
  if (operation === Operation.Lcm) return lcm(abs(x), abs(y));
  if (operation === Operation.Negative) return -x;
  if (operation === Operation.Quotient) return y === -1 ? -x : 0;
  return operation === Operation.Absolute ? abs(x) : 0;
}

function power(base: i64, exponent: i64): i64 {
  // The retry in 64 bits raises NumPy's own error.
  if (exponent < 0) return tooLarge;
  let result: i64 = 1;
  let isExact: bool = true;
  for (; exponent > 0; exponent >>= 1) {
    if (exponent & 1) result *= base;
    if (exponent > 1) base *= base;
    isExact = isExact && fits(result) && fits(base);
  }
  return isExact ? result : tooLarge | (result as u32 as i64);
}

function lcm(x: i64, y: i64): i64 {
  let divisor = x as u32;
  for (let rest = y as u32; rest > 0;) {
    const next = divisor % rest;
    divisor = rest;
    rest = next;
  }
  return divisor === 0 ? 0 : (x / (divisor as i64)) * y;
}
