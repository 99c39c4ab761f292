// Formats the numbers of users' results. A number is either written exactly, or marked as rounded.
import { formatLocale } from 'd3-format';
import { formatSignificant } from '../../data/text/format.ts';

const decimal = formatSignificant(1.5, 2).includes(',') ? ',' : '.';
const { format } = formatLocale({
  decimal,
  thousands: '\u202f',
  grouping: [3],
  currency: ['', ''],
  minus: '-',
});

/** The length of the shortest decimal that identifies the number. */
const digitsOf = (value: number) => value.toExponential().replace(/e.*|\D/g, '').length;

/** Beyond the safe integers, trailing zeros would pass for known digits. */
const needsExponent = (value: number) =>
  Math.abs(value) > Number.MAX_SAFE_INTEGER || Math.abs(value) < 1e-4;

/** All digits: '1 234 567.89', '1.23457e-15'. */
export function formatExact(value: number, hasExponent = needsExponent(value)): string {
  if (value === 0 || !Number.isFinite(value)) return String(value);
  return hasExponent
    ? value.toExponential().replace('.', decimal)
    : format(`,.${digitsOf(value)}r`)(value);
}

/** Exact labels for an axis, all in the same notation. */
export function formatTicks(ticks: readonly number[]): string[] {
  const largest = Math.max(...ticks.map(Math.abs));
  const areLongAndRound = largest >= 1e10 && ticks.every((tick) => digitsOf(tick) <= 4);
  return ticks.map((tick) => formatExact(tick, needsExponent(largest) || areLongAndRound));
}

const roundedDigitsMin = 6;
/** Rounding would save too little on a number of up to this many digits. */
const unroundedDigitsMax = 10;

function rounded(value: number, digits: number): number {
  if (!Number.isFinite(value) || digitsOf(value) <= unroundedDigitsMax) return value;
  const wholeDigits = needsExponent(value) ? 0 : String(Math.trunc(Math.abs(value))).length;
  const kept = Math.max(digits, wholeDigits + 2);
  const result = kept < digitsOf(value) ? Number(value.toPrecision(kept)) : value;
  return Number.isFinite(result) ? result : value;
}

/**
 * Returns a format for numbers that are read together. It rounds long ones, as in '≈0.333333', but
 * keeps enough digits to tell all of `values` apart.
 */
export function numberFormatFor(values: readonly number[]): (value: number) => string {
  const distinct = [...new Set(values)];
  let digits = roundedDigitsMin;
  while (new Set(distinct.map((value) => rounded(value, digits))).size < distinct.length) digits++;
  return (value) => {
    const shown = rounded(value, digits);
    return `${Object.is(shown, value) ? '' : '≈'}${formatExact(shown)}`;
  };
}
