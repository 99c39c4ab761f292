// fdlibm's logarithms (portable-math.ts).
import { ln2Head, ln2Tail } from './exponentials.ts';
import { abs, fromWords, highWord, leadingPart, lowWord, twoTo } from './float-words.ts';

const normalMin = twoTo(-1022);
const normalizer = twoTo(54);

/** The binary exponent of a positive number, also of a subnormal one. */
export const exponentOf = (x: number): number =>
  x < normalMin ? (highWord(x * normalizer) >> 20) - 1077 : (highWord(x) >> 20) - 1023;

/** What is left without the exponent: at least 1, and less than 2. */
export function significandOf(x: number): number {
  const normal = x < normalMin ? x * normalizer : x;
  return fromWords((highWord(normal) & 0xfffff) | 0x3ff00000, lowWord(normal));
}

const isOrdinary = (x: number) => x > 0 && x < Infinity;
const logOfSpecial = (x: number) => (x === 0 ? -Infinity : x > 0 ? x : NaN);

const lg1 = 0.6666666666666735;
const lg2 = 0.3999999999940942;
const lg3 = 0.2857142874366239;
const lg4 = 0.22222198432149784;
const lg5 = 0.1818357216161805;
const lg6 = 0.15313837699209373;
const lg7 = 0.14798198605116586;

/** Approximates log((1 + s) / (1 - s)) / s - 2. */
function series(s: number): number {
  const z = s * s;
  const w = z * z;
  return z * (lg1 + w * (lg3 + w * (lg5 + w * lg7))) + w * (lg2 + w * (lg4 + w * lg6));
}

export function log(x: number): number {
  if (!isOrdinary(x)) return logOfSpecial(x);
  const m = significandOf(x);
  const fraction = highWord(m) & 0xfffff;
  const isHalved = fraction >= 0x6a09c;
  const k = exponentOf(x) + (isHalved ? 1 : 0);
  const f = (isHalved ? m / 2 : m) - 1;
  if (((fraction + 2) & 0xfffff) < 3)
    return k * ln2Head - (f * f * (0.5 - f * (1 / 3)) - k * ln2Tail - f);
  const s = f / (2 + f);
  if (fraction < 0x6147a || fraction > 0x6b851)
    return k * ln2Head - (s * (f - series(s)) - k * ln2Tail - f);
  const halfSquare = 0.5 * f * f;
  return k * ln2Head - (halfSquare - (s * (halfSquare + series(s)) + k * ln2Tail) - f);
}

export function log1p(x: number): number {
  const u = 1 + x;
  if (!isOrdinary(u)) return logOfSpecial(u);
  if (abs(x) < 1.862645149230957e-9) return x - x * x * 0.5;
  let k = 0;
  let f = x;
  let error = 0;
  if (highWord(x) >= 0x3fda827a || x < -0.2928934097290039) {
    const m = significandOf(u);
    const isHalved = (highWord(m) & 0xfffff) >= 0x6a09e;
    if (x < 9007199254740992) error = (u >= 2 ? 1 - (u - x) : x - (u - 1)) / u;
    k = exponentOf(u) + (isHalved ? 1 : 0);
    f = (isHalved ? m / 2 : m) - 1;
  }
  const halfSquare = 0.5 * f * f;
  const s = f / (2 + f);
  const z = s * s;
  const r = z * (lg1 + z * (lg2 + z * (lg3 + z * (lg4 + z * (lg5 + z * (lg6 + z * lg7))))));
  return k * ln2Head - (halfSquare - (s * (halfSquare + r) + (k * ln2Tail + error)) - f);
}

export function log2(x: number): number {
  if (!isOrdinary(x)) return logOfSpecial(x);
  const m = significandOf(x);
  const isHalved = (highWord(m) & 0xfffff) >= 0x6a09c;
  const k = exponentOf(x) + (isHalved ? 1 : 0);
  const f = (isHalved ? m / 2 : m) - 1;
  const halfSquare = 0.5 * f * f;
  const s = f / (2 + f);
  const head = leadingPart(f - halfSquare);
  const tail = f - head - halfSquare + s * (halfSquare + series(s));
  const high = head * 1.4426950407214463;
  const low = (tail + head) * 1.6751713164886512e-10 + tail * 1.4426950407214463;
  return low + (k - (k + high) + high) + (k + high);
}

export function log10(x: number): number {
  if (!isOrdinary(x)) return logOfSpecial(x);
  const k = exponentOf(x) + (x < 1 ? 1 : 0);
  const m = significandOf(x) / (x < 1 ? 2 : 1);
  return k * 3.694239077158931e-13 + 0.4342944819032518 * log(m) + k * 0.30102999566361177;
}
