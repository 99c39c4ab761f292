// fdlibm's hyperbolic functions and their inverses (portable-math.ts).
import { exp, expm1 } from './exponentials.ts';
import { abs, magnitudeWord, sqrt } from './float-words.ts';
import { log, log1p } from './logarithms.ts';

const { LN2 } = Math;
/** Beyond 2 to the 28th, and below its reciprocal, all but the first term of a series vanish. */
const large = 0x10000000;

/** It is finite a little further than the exponential itself. */
function halfExp(x: number): number {
  if (magnitudeWord(x) < 0x40862e42) return 0.5 * exp(x);
  const root = exp(0.5 * x);
  return 0.5 * root * root;
}

export function sinh(x: number): number {
  const size = abs(x);
  if (size < 1 / large) return x;
  const sign = x < 0 ? -1 : 1;
  if (size >= 22) return sign * halfExp(size);
  const t = expm1(size);
  return sign * 0.5 * (size < 1 ? 2 * t - (t * t) / (t + 1) : t + t / (t + 1));
}

export function cosh(x: number): number {
  const size = abs(x);
  if (size >= 22) return halfExp(size);
  if (magnitudeWord(x) < 0x3fd62e43) {
    const t = expm1(size);
    return 1 + (t * t) / (2 * (1 + t));
  }
  const t = exp(size);
  return 0.5 * t + 0.5 / t;
}

export function tanh(x: number): number {
  const size = abs(x);
  if (size < 1 / large) return x;
  const sign = x < 0 ? -1 : 1;
  if (size >= 1) return sign * (1 - 2 / (expm1(2 * size) + 2));
  const t = expm1(-2 * size);
  return (sign * -t) / (t + 2);
}

export function asinh(x: number): number {
  const size = abs(x);
  if (size < 1 / large) return x;
  const sign = x < 0 ? -1 : 1;
  if (size > large) return sign * (log(size) + LN2);
  const root = sqrt(x * x + 1);
  return sign * (size > 2 ? log(2 * size + 1 / (root + size)) : log1p(size + (x * x) / (1 + root)));
}

export function acosh(x: number): number {
  if (x < 1) return NaN;
  if (x >= large) return log(x) + LN2;
  if (x > 2) return log(2 * x - 1 / (x + sqrt(x * x - 1)));
  const t = x - 1;
  return log1p(t + sqrt(2 * t + t * t));
}

export function atanh(x: number): number {
  const size = abs(x);
  if (size < 1 / large) return x;
  const twice = 2 * size;
  return (
    (x < 0 ? -0.5 : 0.5) *
    log1p(size < 0.5 ? twice + (twice * size) / (1 - size) : twice / (1 - size))
  );
}
