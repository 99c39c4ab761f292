// Fingerprints the engine's `Math` functions, whose last digit is implementation-defined. The
// engine's name is not enough: versions and systems differ too.
import { hash53 } from '../../lib/distributed/rendezvous-hashing.ts';

const unary = [
  'sin',
  'cos',
  'tan',
  'asin',
  'acos',
  'atan',
  'sinh',
  'cosh',
  'tanh',
  'asinh',
  'acosh',
  'atanh',
  'exp',
  'expm1',
  'log',
  'log1p',
  'log2',
  'log10',
  'cbrt',
] as const;
const binary = ['pow', 'atan2', 'hypot'] as const;
const samples = 400;

let fingerprint: number | undefined;

/** Equal in engines whose `Math` gives the same results for some thousand arguments. */
export function mathFingerprint(): number {
  if (fingerprint !== undefined) return fingerprint;
  const results = Array.from({ length: samples }, (_, n) =>
    n % 2 === 0 ? n / samples : n / 7,
  ).flatMap((x) => [
    ...unary.map((name) => Math[name](x)),
    ...binary.map((name) => Math[name](x, 3.7)),
  ]);
  return (fingerprint = hash53(results.join(' ')));
}
