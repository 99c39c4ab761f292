// One implementation of the `Math` functions whose last digit the language leaves to the engine.
// It uses only operations that IEEE 754 defines exactly, so all donors of a checked job get the
// same bits, and their results can be compared without a tolerance that a wrong one could hide in.
//
// The algorithms of this folder are from fdlibm, like Node's, and come with this notice:
//
//   Copyright (C) 1993-2004 by Sun Microsystems, Inc. All rights reserved.
//   Permission to use, copy, modify, and distribute this software is freely granted, provided that
//   this notice is preserved.
import { exp, expm1 } from './exponentials.ts';
import { acosh, asinh, atanh, cosh, sinh, tanh } from './hyperbolic.ts';
import { acos, asin, atan, atan2 } from './inverse-trigonometry.ts';
import { log, log10, log1p, log2 } from './logarithms.ts';
import { cbrt, hypot, pow } from './powers.ts';
import { cos, sin, tan } from './trigonometry.ts';

/** Like the built-in functions, these convert whatever they get to a number. */
export const portableMath = {
  acos: (x: unknown) => acos(+x!),
  acosh: (x: unknown) => acosh(+x!),
  asin: (x: unknown) => asin(+x!),
  asinh: (x: unknown) => asinh(+x!),
  atan: (x: unknown) => atan(+x!),
  atan2: (y: unknown, x: unknown) => atan2(+y!, +x!),
  atanh: (x: unknown) => atanh(+x!),
  cbrt: (x: unknown) => cbrt(+x!),
  cos: (x: unknown) => cos(+x!),
  cosh: (x: unknown) => cosh(+x!),
  exp: (x: unknown) => exp(+x!),
  expm1: (x: unknown) => expm1(+x!),
  hypot,
  log: (x: unknown) => log(+x!),
  log10: (x: unknown) => log10(+x!),
  log1p: (x: unknown) => log1p(+x!),
  log2: (x: unknown) => log2(+x!),
  pow: (x: unknown, y: unknown) => pow(+x!, +y!),
  sin: (x: unknown) => sin(+x!),
  sinh: (x: unknown) => sinh(+x!),
  tan: (x: unknown) => tan(+x!),
  tanh: (x: unknown) => tanh(+x!),
} satisfies Partial<Math>;

/** The global function that stands in for the operator `**` (replace-powers.ts). */
export const powerName = 'lull$power';

function power(x: number | bigint, y: number | bigint): number | bigint {
  // Powers of BigInts are exact, and the operator refuses a mixture with its own error.
  return typeof x === 'bigint' || typeof y === 'bigint'
    ? (x as bigint) ** (y as bigint)
    : pow(+x, +y);
}

/** Call it before the job's code loads, as libraries keep references to these functions. */
export function providePortableMath(scope: { readonly Math: Math }): void {
  Object.assign(scope.Math, portableMath);
  Object.defineProperty(scope, powerName, { value: power });
}
