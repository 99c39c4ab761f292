// fdlibm's exponential functions (portable-math.ts).
import { abs, fromWords, magnitudeWord, twoTo } from './float-words.ts';

/** ln 2 in two parts. The product of the first with an exponent is exact. */
export const ln2Head = 0.6931471803691238;
export const ln2Tail = 1.9082149292705877e-10;
const { E, LOG2E } = Math;
/** The largest number whose exponential is finite. */
export const exponentMax = 709.782712893384;

/** Approximates x + 2 - x coth(x / 2), from which both `exp` and `pow` get their result. */
export function expKernel(x: number): number {
  const t = x * x;
  return (
    x -
    t *
      (0.16666666666666602 +
        t *
          (-0.0027777777777015593 +
            t *
              (0.00006613756321437934 +
                t * (-0.0000016533902205465252 + t * 4.1381367970572385e-8))))
  );
}

/** Multiplies a number near 1 by a power of two that may itself be out of range. */
export const scaled = (x: number, k: number): number =>
  k > 1023 ? x * 2 * twoTo(k - 1) : k < -1021 ? x * twoTo(k + 1000) * twoTo(-1000) : x * twoTo(k);

/** The multiple of ln 2 that is nearest to `x`. */
const doublings = (x: number) =>
  magnitudeWord(x) > 0x3fd62e42 ? (LOG2E * x + (x < 0 ? -0.5 : 0.5)) | 0 : 0;

export function exp(x: number): number {
  if (!(x <= exponentMax)) return x * Infinity;
  if (x < -745.1332191019411) return 0;
  if (x === 1) return E;
  const k = doublings(x);
  const head = x - k * ln2Head;
  const tail = k * ln2Tail;
  const r = head - tail;
  const c = expKernel(r);
  return scaled(1 - (tail - (r * c) / (2 - c) - head), k);
}

export function expm1(x: number): number {
  if (!(x <= exponentMax)) return x * Infinity;
  if (x < -39) return -1;
  if (abs(x) < 5.551115123125783e-17) return x;
  const k = doublings(x);
  const head = x - k * ln2Head;
  const r = head - k * ln2Tail;
  const error = head - r - k * ln2Tail;
  const half = 0.5 * r;
  const z = r * half;
  const series =
    1 +
    z *
      (-0.03333333333333313 +
        z *
          (0.0015873015872548146 +
            z *
              (-0.0000793650757867488 +
                z * (0.000004008217827329362 + z * -2.0109921818362437e-7))));
  const t = 3 - series * half;
  const ratio = z * ((series - t) / (6 - r * t));
  if (k === 0) return r - (r * ratio - z);
  const e = r * (ratio - error) - error - z;
  if (k === -1) return 0.5 * (r - e) - 0.5;
  if (k === 1) return r < -0.25 ? -2 * (e - (r + 0.5)) : 1 + 2 * (r - e);
  if (k < 0 || k > 56) return scaled(1 - (e - r), k) - 1;
  return scaled(
    k < 20 ? fromWords(0x3ff00000 - (0x200000 >> k), 0) - (e - r) : r - (e + twoTo(-k)) + 1,
    k,
  );
}
