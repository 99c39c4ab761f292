// Reads and builds the two 32-bit words of a double, on which fdlibm's algorithms branch.

const double = new Float64Array(1);
const words = new Int32Array(double.buffer);

/** These are exact in every engine. They are captured before a job's code can replace them. */
export const { abs, floor, sqrt } = Math;

/** The sign, the exponent and the first 20 bits of the fraction. */
export function highWord(x: number): number {
  double[0] = x;
  return words[1]!;
}

export function lowWord(x: number): number {
  double[0] = x;
  return words[0]!;
}

export function fromWords(high: number, low: number): number {
  words[1] = high;
  words[0] = low;
  return double[0]!;
}

export const magnitudeWord = (x: number): number => highWord(x) & 0x7fffffff;

/** The first 21 bits of `x`. The product of two such numbers is exact. */
export const leadingPart = (x: number): number => fromWords(highWord(x), 0);

/** For an integer from -1022 to 1023. */
export const twoTo = (k: number): number => fromWords((k + 1023) << 20, 0);
