// fdlibm's sine, cosine and tangent (portable-math.ts).
import { abs, fromWords, leadingPart, magnitudeWord } from './float-words.ts';
import { reduceAngle, remainder } from './reduce-angle.ts';

export function sin(x: number): number {
  if (!(abs(x) < Infinity)) return NaN;
  return sineAfter(reduceAngle(x));
}

export function cos(x: number): number {
  if (!(abs(x) < Infinity)) return NaN;
  return sineAfter(reduceAngle(x) + 1);
}

export function tan(x: number): number {
  if (!(abs(x) < Infinity)) return NaN;
  if (magnitudeWord(x) < 0x3e300000) return x;
  const turns = reduceAngle(x);
  return tangentNearZero(remainder[0]!, remainder[1]!, turns & 1 ? -1 : 1);
}

function sineAfter(turns: number): number {
  const x = remainder[0]!;
  const y = remainder[1]!;
  const value = turns & 1 ? cosineNearZero(x, y) : sineNearZero(x, y);
  return turns & 2 ? -value : value;
}

/** Here and below, the angle is `x + y`. */
function sineNearZero(x: number, y: number): number {
  if (abs(x) < 7.450580596923828e-9) return x;
  const z = x * x;
  const v = z * x;
  const r =
    0.00833333333332249 +
    z *
      (-0.0001984126982985795 +
        z * (0.0000027557313707070068 + z * (-2.5050760253406863e-8 + z * 1.58969099521155e-10)));
  const first = -0.16666666666666632;
  return y === 0 ? x + v * (first + z * r) : x - (z * (0.5 * y - v * r) - y - v * first);
}

function cosineNearZero(x: number, y: number): number {
  const high = magnitudeWord(x);
  const z = x * x;
  const r =
    z *
    (0.0416666666666666 +
      z *
        (-0.001388888888887411 +
          z *
            (0.00002480158728947673 +
              z *
                (-2.7557314351390663e-7 +
                  z * (2.087572321298175e-9 + z * -1.1359647557788195e-11)))));
  const quarter =
    high < 0x3fd33333 ? 0 : high > 0x3fe90000 ? 0.28125 : fromWords(high - 0x200000, 0);
  return 1 - quarter - (0.5 * z - quarter - (z * r - x * y));
}

/** Returns the tangent if `mode` is 1, and its negative reciprocal if it is -1. */
function tangentNearZero(angle: number, tail: number, mode: number): number {
  const sign = angle < 0 ? -1 : 1;
  const isLarge = magnitudeWord(angle) >= 0x3fe59428;
  const x = isLarge
    ? 0.7853981633974483 - sign * angle + (3.061616997868383e-17 - sign * tail)
    : angle;
  const y = isLarge ? 0 : tail;
  const z = x * x;
  const w = z * z;
  const odd =
    0.13333333333320124 +
    w *
      (0.021869488294859542 +
        w *
          (0.0035920791075913124 +
            w *
              (0.0005880412408202641 +
                w * (0.00007817944429395571 + w * -0.000018558637485527546))));
  const even =
    z *
    (0.05396825397622605 +
      w *
        (0.0088632398235993 +
          w *
            (0.0014562094543252903 +
              w *
                (0.0002464631348184699 +
                  w * (0.00007140724913826082 + w * 0.00002590730518636337)))));
  const cube = z * x;
  const r = y + z * (cube * (odd + even) + y) + 0.3333333333333341 * cube;
  const sum = x + r;
  if (isLarge) return sign * (mode - 2 * (x - ((sum * sum) / (sum + mode) - r)));
  if (mode === 1) return sum;
  const head = leadingPart(sum);
  const inverse = -1 / sum;
  const t = leadingPart(inverse);
  return t + inverse * (1 + t * head + t * (r - (head - x)));
}
