// fdlibm's inverse sine, cosine and tangent (portable-math.ts).
import { abs, highWord, leadingPart, magnitudeWord, sqrt } from './float-words.ts';

const pi = Math.PI;
const halfPi = pi / 2;
const halfPiTail = 6.123233995736766e-17;

const numerator = (t: number) =>
  t *
  (0.16666666666666666 +
    t *
      (-0.3255658186224009 +
        t *
          (0.20121253213486293 +
            t *
              (-0.04005553450067941 + t * (0.0007915349942898145 + t * 0.00003479331075960212)))));
const denominator = (t: number) =>
  1 +
  t *
    (-2.403394911734414 +
      t * (2.0209457602335057 + t * (-0.6882839716054533 + t * 0.07703815055590194)));
/** Approximates asin(x) / x - 1, where `t` is the square of x. */
const excess = (t: number) => numerator(t) / denominator(t);

export function asin(x: number): number {
  const size = abs(x);
  if (!(size < 1)) return size === 1 ? x * halfPi : NaN;
  if (size < 0.5) return x + x * excess(x * x);
  const t = (1 - size) * 0.5;
  const root = sqrt(t);
  const head = leadingPart(root);
  const tail = (t - head * head) / (root + head);
  const angle =
    magnitudeWord(x) >= 0x3fef3333
      ? halfPi - (2 * (root + root * excess(t)) - halfPiTail)
      : pi / 4 - (2 * root * excess(t) - (halfPiTail - 2 * tail) - (pi / 4 - 2 * head));
  return x > 0 ? angle : -angle;
}

export function acos(x: number): number {
  const size = abs(x);
  if (!(size < 1)) return x === 1 ? 0 : x === -1 ? pi : NaN;
  if (size < 0.5) return halfPi - (x - (halfPiTail - x * excess(x * x)));
  const t = (1 - size) * 0.5;
  const root = sqrt(t);
  if (x < 0) return pi - 2 * (root + (excess(t) * root - halfPiTail));
  const head = leadingPart(root);
  return 2 * (head + (excess(t) * root + (t - head * head) / (root + head)));
}

export function atan(x: number): number {
  const size = abs(x);
  if (size < 7.450580596923828e-9) return x;
  if (size < 0.4375) return x - shortfall(x);
  const angle =
    size < 0.6875
      ? atanFrom(0.4636476090008061, 2.2698777452961687e-17, (2 * size - 1) / (2 + size))
      : size < 1.1875
        ? atanFrom(pi / 4, halfPiTail / 2, (size - 1) / (size + 1))
        : size < 2.4375
          ? atanFrom(0.982793723247329, 1.3903311031230998e-17, (size - 1.5) / (1 + 1.5 * size))
          : atanFrom(halfPi, halfPiTail, -1 / size);
  return x < 0 ? -angle : angle;
}

const atanFrom = (known: number, tail: number, x: number) => known - (shortfall(x) - tail - x);

/** Approximates x - atan(x). */
function shortfall(x: number): number {
  const z = x * x;
  const w = z * z;
  const even =
    z *
    (0.3333333333333293 +
      w *
        (0.14285714272503466 +
          w *
            (0.09090887133436507 +
              w * (0.06661073137387531 + w * (0.049768779946159324 + w * 0.016285820115365782)))));
  const odd =
    w *
    (-0.19999999999876483 +
      w *
        (-0.11111110405462356 +
          w * (-0.0769187620504483 + w * (-0.058335701337905735 + w * -0.036531572744216916))));
  return x * (even + odd);
}

export function atan2(y: number, x: number): number {
  if (x !== x || y !== y) return NaN;
  const sign = highWord(y) < 0 ? -1 : 1;
  const isLeft = highWord(x) < 0;
  if (y === 0) return isLeft ? sign * pi : y;
  const slope = abs(y) === abs(x) ? 1 : abs(y / x);
  if (slope > 1.152921504606847e18) return sign * halfPi;
  return sign * (isLeft ? pi - (atan(slope) - 2 * halfPiTail) : atan(slope));
}
