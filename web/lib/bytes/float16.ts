/** The value of an IEEE 754 half-precision number, for engines without Float16Array. */
export function fromFloat16(bits: number): number {
  const [sign, exponent, fraction] = [
    bits >> 15 ? -1 : 1,
    (bits >> 10) & 31,
    (bits & 1_023) / 1_024,
  ];
  if (exponent === 31) return fraction === 0 ? sign * Infinity : Number.NaN;
  return sign * (exponent === 0 ? fraction * 2 ** -14 : (1 + fraction) * 2 ** (exponent - 15));
}
