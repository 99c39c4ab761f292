import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatExact, numberFormatFor } from '../formatting/numbers.ts';
import { ticksOf } from './chart-layout.ts';
import { distributionOf } from './histogram.ts';
import { scaleOf } from './scale.ts';

const bitsOf = (value: number) => new BigUint64Array(Float64Array.of(Math.abs(value)).buffer)[0]!;
const fromBits = (bits: bigint) => new Float64Array(BigUint64Array.of(bits).buffer)[0]!;

/** A double as a multiple of the smallest one. */
function exactly(value: number): bigint {
  const [exponent, fraction] = [bitsOf(value) >> 52n, BigInt.asUintN(52, bitsOf(value))];
  const size = exponent === 0n ? fraction : (fraction + 2n ** 52n) << (exponent - 1n);
  return value < 0 ? -size : size;
}

/** Whether no neighbouring double is nearer to the true mean. */
function isMeanOf(values: readonly number[], mean: number): boolean {
  const sum = values.reduce((total, value) => total + exactly(value), 0n);
  const error = (guess: number) => (exactly(guess) * BigInt(values.length) - sum) ** 2n;
  return [-1n, 1n]
    .map((step) => fromBits(bitsOf(mean) + step))
    .flatMap((size) => (Number.isFinite(size) ? [size, -size] : []))
    .every((neighbour) => error(mean) <= error(neighbour));
}

const finite = fc.double({ noNaN: true, noDefaultInfinity: true });
const exponent = fc.integer({ min: -300, max: 300 });
const steps = (max: number) => fc.array(fc.integer({ min: -max, max }), { maxLength: 120 });
const decimals = fc.tuple(exponent, steps(20)).map(([e, all]) => all.map((n) => +`${n}e${e}`));
const nearlyEqual = fc
  .tuple(exponent, fc.constantFrom(1, -1.7, 9.99), fc.nat(12), steps(4))
  .map(([e, lead, spread, all]) =>
    all.map((n) => Math.sign(lead) * fromBits(bitsOf(+`${lead}e${e}`) + BigInt(n * 7 ** spread))),
  );
const spread = fc.array(fc.tuple(fc.double({ min: -9, max: 9 }), exponent), {
  maxLength: 120,
  size: 'max',
});
const columns = fc
  .tuple(
    fc.oneof(
      decimals,
      nearlyEqual,
      spread.map((all) => all.map(([lead, e]) => lead * 10 ** e)),
      fc.array(finite),
    ),
    fc.subarray([Number.NaN, Infinity, -Infinity]),
  )
  .map((parts) => parts.flat());
const forAllColumns = (check: (column: number[]) => void) =>
  fc.assert(fc.property(columns, check), { seed: 1, numRuns: 600 });
const read = (text: string) => Number(text.replaceAll('\u202f', ''));

describe('a distribution', () => {
  it('equals an exact calculation at every magnitude', () =>
    forAllColumns((column) => {
      const values = column.filter((value) => Number.isFinite(value)).toSorted((a, b) => a - b);
      const found = distributionOf(column);
      expect(found?.count).toBe(values.length || undefined);
      if (found === null) return;
      const { min, median, mean, max, edges, counts, infinite } = found;
      expect([min, max].map(exactly)).toEqual([values[0]!, values.at(-1)!].map(exactly));
      expect(infinite).toBe(column.filter((value) => Math.abs(value) === Infinity).length);
      expect(isMeanOf(values, mean)).toBe(true);
      const middle = [Math.floor, Math.ceil].map((to) => values[to((values.length - 1) / 2)]!);
      expect(isMeanOf(middle, median)).toBe(true);
      const isBelow = (value: number, edge: number) =>
        value < edge || min === max || edge === Number.MAX_VALUE;
      expect(counts).toEqual(
        edges
          .slice(1)
          .map(
            (to, i) => values.filter((value) => value >= edges[i]! && isBelow(value, to)).length,
          ),
      );
      expect(counts.reduce((a, b) => a + b)).toBe(values.length);
      expect(counts.length).toBeLessThanOrEqual(42);
      expect(counts.length).toBeGreaterThan(min < max && max < Number.MAX_VALUE ? 1 : 0);
    }));

  it('gives each of ten decimal fractions its own bin, at every magnitude', () => {
    for (let e = -300; e <= 300; e++) {
      const { edges, counts } = distributionOf(
        Array.from({ length: 100 }, (_, i) => Number(`${(i % 10) / 10}e${e}`)),
      )!;
      expect(edges).toEqual(Array.from({ length: 11 }, (_, i) => Number(`${i / 10}e${e}`)));
      expect(counts).toEqual(Array.from({ length: 10 }, () => 10));
    }
  });

  it('has no bins that are finer than the data', () => {
    const countsOf = (value: (i: number) => number) =>
      distributionOf(Array.from({ length: 6_000 }, (_, i) => value(i)))!.counts;
    expect(countsOf((i) => 1 + (i % 6))).toEqual(Array.from({ length: 6 }, () => 1_000));
    expect(countsOf((i) => (i % 10) / 10)).toEqual(Array.from({ length: 10 }, () => 600));
  });
});

describe('the labels of a column', () => {
  it('name the very numbers at which their ticks stand', () =>
    forAllColumns((column) => {
      const scale = scaleOf([column]);
      const ticks = ticksOf(scale, 5);
      const positions = ticks.map(({ position }) => position);
      expect(ticks.map(({ label }) => scale.position(read(label)) + 0)).toEqual(
        positions.map((at) => at + 0),
      );
      expect(positions.every((at, i) => at > (positions[i - 1] ?? -1e-9) && at <= 1)).toBe(true);
      expect(ticks.length).toBeGreaterThan(scale.min < scale.max ? 1 : 0);
      expect(ticks.length).toBeLessThanOrEqual(10);
    }));

  it('are exact or marked as rounded, and differ if the numbers do', () =>
    forAllColumns((column) => {
      const values = [...new Set(column)];
      const texts = values.map(numberFormatFor(values));
      expect(values.map((value) => read(formatExact(value)))).toEqual(values);
      expect(
        texts.filter((text, i) => text[0] !== '≈' && !Object.is(read(text), values[i])),
      ).toEqual([]);
      expect(new Set(texts.map((text) => text.replace('≈', ''))).size).toBe(values.length);
    }));

  it.each([
    [1234567.89, '1 234 567.89'],
    [0.9999999, '0.9999999'],
    [1.23457e-15, '1.23457e-15'],
    [1_700_000_000_049.5, '1 700 000 000 049.5'],
    [1 / 3, '≈0.333333'],
    [2 ** 70, '≈1.18059e+21'],
  ])('write %d as %s', (value, text) =>
    expect(numberFormatFor([value])(value)).toBe(text.replaceAll(' ', '\u202f')),
  );
});
