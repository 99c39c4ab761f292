// Splits an angle into a number of quarter turns and a remainder, without losing digits.
import { abs, floor, magnitudeWord, twoTo } from './float-words.ts';

/** What `reduceAngle` has left, within ±π/4, as the sum of a number and its rounding error. */
export const remainder = new Float64Array(2);

/** π/2 in pieces of 33 bits, each with what is left after it. */
const piece1 = 1.5707963267341256;
const rest1 = 6.077100506506192e-11;
const piece2 = 6.077100506303966e-11;
const rest2 = 2.0222662487959506e-21;
const piece3 = 2.0222662487111665e-21;
const rest3 = 8.4784276603689e-32;

/** Returns the quarter turns of a finite angle, of which only the last two bits are meaningful. */
export function reduceAngle(x: number): number {
  const high = magnitudeWord(x);
  if (high <= 0x3fe921fb) {
    remainder[0] = x;
    remainder[1] = 0;
    return 0;
  }
  const turns =
    high <= 0x413921fb ? reduceMedium(abs(x), high >> 20) : reduceLarge(abs(x), high >> 20);
  if (x > 0) return turns;
  remainder[0] = -remainder[0]!;
  remainder[1] = -remainder[1]!;
  return -turns;
}

/** Cody and Waite's method. It takes further pieces of π/2 only if many bits have cancelled. */
function reduceMedium(x: number, exponent: number): number {
  const n = (x * 0.6366197723675814 + 0.5) | 0;
  let r = x - n * piece1;
  let w = n * rest1;
  if (exponent - (magnitudeWord(r - w) >> 20) > 16) {
    let before = r;
    r = before - n * piece2;
    w = n * rest2 - (before - r - n * piece2);
    if (exponent - (magnitudeWord(r - w) >> 20) > 49) {
      before = r;
      r = before - n * piece3;
      w = n * rest3 - (before - r - n * piece3);
    }
  }
  remainder[0] = r - w;
  remainder[1] = r - (r - w) - w;
  return n;
}

const base = 0x1000000;
/** The digits of 2/π in that base, after five zeros. */
const twoOverPi = Float64Array.of(
  0,
  0,
  0,
  0,
  0,
  0xa2f983,
  0x6e4e44,
  0x1529fc,
  0x2757d1,
  0xf534dd,
  0xc0db62,
  0x95993c,
  0x439041,
  0xfe5163,
  0xabdebb,
  0xc561b7,
  0x246e3a,
  0x424dd2,
  0xe00649,
  0x2eea09,
  0xd1921c,
  0xfe1deb,
  0x1cb129,
  0xa73ee8,
  0x8235f5,
  0x2ebb44,
  0x84e99c,
  0x7026b4,
  0x5f7e41,
  0x3991d6,
  0x398353,
  0x39f49c,
  0x845f8b,
  0xbdf928,
  0x3b1ff8,
  0x97ffde,
  0x05980f,
  0xef2f11,
  0x8b5a0a,
  0x6d1f6d,
  0x367ecf,
  0x27cb09,
  0xb74f46,
  0x3f669e,
  0x5fea2d,
  0x7527ba,
  0xc7ebe5,
  0xf17b3d,
  0x0739f7,
  0x8a5292,
  0xea6bfb,
  0x5fb11f,
  0x8d5d08,
  0x560330,
  0x46fc7b,
);
const product = new Float64Array(8);
/** π/2 in pieces of 24 bits, whose products with a digit are exact. */
const halfPi = Float64Array.of(
  1.570796251296997,
  7.549789415861596e-8,
  5.390302529957765e-15,
  3.282003415807913e-22,
  1.270655753080676e-29,
);

/** Payne and Hanek's method: it multiplies by only those digits of 2/π that affect the remainder. */
function reduceLarge(x: number, exponent: number): number {
  const place = ((exponent - 1023) / 24) | 0;
  const scaled = x * twoTo(-24 * place);
  const x0 = floor(scaled);
  const after0 = (scaled - x0) * base;
  const x1 = floor(after0);
  const after1 = (after0 - x1) * base;
  const x2 = floor(after1);
  const x3 = (after1 - x2) * base;
  let carry = 0;
  for (let i = product.length - 1; i >= 0; i--) {
    const at = place + i + 4;
    const sum =
      carry +
      x0 * twoOverPi[at]! +
      x1 * twoOverPi[at - 1]! +
      x2 * twoOverPi[at - 2]! +
      x3 * twoOverPi[at - 3]!;
    carry = floor(sum / base);
    product[i] = sum - carry * base;
  }
  const roundsUp = product[1]! >= base / 2;
  let scale = 1;
  for (let i = 1; i < product.length; i++) {
    scale /= base;
    product[i] = (roundsUp ? product[i]! - (base - 1) : product[i]!) * scale;
  }
  let sum = 0;
  let error = 0;
  for (let i = 1; i < product.length; i++) {
    let term = 0;
    for (let k = 0; k < i && k < halfPi.length; k++) term += halfPi[k]! * product[i - k]!;
    const next = sum + term;
    error += sum - next + term;
    sum = next;
  }
  remainder[0] = sum + error;
  remainder[1] = sum - (sum + error) + error;
  return product[0]! + (roundsUp ? 1 : 0);
}
