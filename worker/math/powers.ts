// fdlibm's power and cube root, and the Euclidean norm (portable-math.ts).
import { expKernel, scaled } from './exponentials.ts';
import {
  abs,
  floor,
  fromWords,
  highWord,
  leadingPart,
  lowWord,
  sqrt,
  twoTo,
} from './float-words.ts';
import { exponentOf, significandOf } from './logarithms.ts';

const { LN2 } = Math;

/** It is small, so that engines inline its common cases. */
export function pow(x: number, y: number): number {
  if (y === 2) return x * x;
  if (x === 2 && (y | 0) === y && abs(y) < 1023) return twoTo(y);
  return generalPower(x, y);
}

function generalPower(x: number, y: number): number {
  if (y === 0) return 1;
  if (x !== x || y !== y) return NaN;
  if (y === 1) return x;
  if (y === -1) return 1 / x;
  const size = abs(x);
  if (abs(y) === Infinity) return size === 1 ? NaN : size > 1 === y > 0 ? Infinity : 0;
  const sign = highWord(x) < 0 && abs(y % 2) === 1 ? -1 : 1;
  if (size === 0 || size === Infinity) return sign * (y < 0 ? 1 / size : size);
  if (x < 0 && floor(y) !== y) return NaN;
  return y === 0.5 ? sqrt(x) : sign * positivePower(size, y);
}

/** Computes y log2(x) as the sum of two numbers, which has the extra digits that the result needs. */
function positivePower(x: number, y: number): number {
  let m = significandOf(x);
  let n = exponentOf(x);
  const fraction = highWord(m) & 0xfffff;
  if (fraction >= 0xbb67a) {
    m /= 2;
    n++;
  }
  const isMiddle = fraction > 0x3988e && fraction < 0xbb67a;
  const centre = isMiddle ? 1.5 : 1;
  const inverse = 1 / (m + centre);
  const s = (m - centre) * inverse;
  const sHead = leadingPart(s);
  const sumHead = fromWords(((highWord(m) >> 1) | 0x20000000) + (isMiddle ? 0xc0000 : 0x80000), 0);
  const sTail = inverse * (m - centre - sHead * sumHead - sHead * (m - (sumHead - centre)));
  const z = s * s;
  const r =
    z *
      z *
      (0.5999999999999946 +
        z *
          (0.4285714285785502 +
            z *
              (0.33333332981837743 +
                z * (0.272728123808534 + z * (0.23066074577556175 + z * 0.20697501780033842))))) +
    sTail * (sHead + s);
  const seriesHead = leadingPart(3 + sHead * sHead + r);
  const u = sHead * seriesHead;
  const v = sTail * seriesHead + (r - (seriesHead - 3 - sHead * sHead)) * s;
  const productHead = leadingPart(u + v);
  const high = 0.9617967009544373 * productHead;
  const low =
    -7.028461650952758e-9 * productHead +
    (v - (productHead - u)) * 0.9617966939259756 +
    (isMiddle ? 1.350039202129749e-8 : 0);
  const centreLog = isMiddle ? 0.5849624872207642 : 0;
  const logHead = leadingPart(high + low + centreLog + n);
  const logTail = low - (logHead - n - centreLog - high);
  const yHead = leadingPart(y);
  return exp2(yHead * logHead, (y - yHead) * logHead + y * logTail);
}

/** Raises 2 to the sum of both. */
function exp2(head: number, tail: number): number {
  if (head > 1025 || head < -1077) return head > 0 ? Infinity : 0;
  const k = (head + tail + (head < 0 ? -0.5 : 0.5)) | 0;
  const t = leadingPart(tail + (head - k));
  const u = t * 0.6931471824645996;
  const v = (tail - (t - (head - k))) * LN2 + t * -1.904654299957768e-9;
  const z = u + v;
  const w = v - (z - u);
  const c = expKernel(z);
  return scaled(1 - ((z * c) / (c - 2) - (w + z * w) - z), k);
}

export function cbrt(x: number): number {
  const size = abs(x);
  if (size === 0 || !(size < Infinity)) return x;
  if (size < twoTo(-1022)) return cbrt(x * twoTo(54)) * twoTo(-18);
  const guess = fromWords(((highWord(size) / 3) | 0) + 715094163, 0);
  const r = guess * guess * (guess / size);
  const better =
    guess *
    (1.87595182427177 +
      r * (-1.8849797954337717 + r * 1.6214297201053545) +
      r * r * r * (-0.758397934778766 + r * 0.14599619288661245));
  // Rounded up to 23 bits, so that its square is exact.
  const low = lowWord(better);
  const t = fromWords(highWord(better) + (low >>> 31), (low ^ 0x80000000) & 0xc0000000);
  const quotient = size / (t * t);
  const root = t + t * ((quotient - t) / (t + t + quotient));
  return x < 0 ? -root : root;
}

/** Scales by the largest number, so that no square overflows, and sums by Kahan's method. */
export function hypot(...values: number[]): number {
  let largest = 0;
  for (let i = 0; i < values.length; i++) {
    const size = (values[i] = abs(values[i]!));
    if (size > largest) largest = size;
  }
  if (largest === Infinity) return largest;
  let sum = 0;
  let error = 0;
  for (let i = 0; i < values.length; i++) {
    const share = values[i]! / (largest || 1);
    const term = share * share - error;
    const next = sum + term;
    error = next - sum - term;
    sum = next;
  }
  return sqrt(sum) * largest;
}
