import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chartSvg, heatSvg, ticksOf } from './figure-svg.ts';
import { histogramOf } from './histogram.ts';

const isWhole = (text: string) =>
  text.startsWith('<svg ') && text.trimEnd().endsWith('</svg>') && !text.includes('NaN');

describe('SVG figures', () => {
  it('have round axis ticks', () => {
    expect(ticksOf(0, 1, 5)).toEqual([0, 0.2, 0.4, 0.6, 0.8, 1]);
    expect(ticksOf(-7, 12, 5)).toEqual([-5, 0, 5, 10]);
  });

  it('draw values that differ by a rounding error as equal', () => {
    const svgOf = (y: number[]) =>
      chartSvg({
        x: y,
        series: [{ name: 'y', y, colour: '--tide', kind: 'line' }],
        xLabel: '',
        yLabel: '',
      });
    expect(svgOf([0.3, 0.1 + 0.2])).toBe(svgOf([0.3, 0.3]));
  });

  it('have a few distinct ticks and bins for any range', () => {
    const finite = fc.double({ noNaN: true, noDefaultInfinity: true });
    const narrow = fc.tuple(finite, fc.nat(17)).map(([x, digits]) => [x, x * (1 - 0.1 ** digits)]);
    fc.assert(
      fc.property(fc.oneof(narrow, fc.tuple(finite, finite)), (ends) => {
        const ticks = ticksOf(Math.min(...ends), Math.max(...ends), 5);
        expect(ticks.length).toBeLessThanOrEqual(6);
        expect(new Set(ticks).size).toBe(ticks.length);
        expect(histogramOf(ends).reduce((sum, { count }) => sum + count, 0)).toBe(2);
      }),
      { seed: 1, numRuns: 1_000 },
    );
  });

  it('draw named lines with gaps, points and a band', () => {
    const text = chartSvg({
      x: [1, 2, 3],
      series: [
        { name: 'a < b', y: [1, Number.NaN, 3], colour: '--tide', kind: 'line' },
        { name: 'dots', y: [2, 2, 2], colour: '--dusk', kind: 'points' },
        { name: 'high', y: [3, 3, 4], colour: '--tide', kind: 'edge' },
        { name: 'low', y: [0, 1, 1], colour: '--tide', kind: 'edge' },
      ],
      bands: [[2, 3]],
      xLabel: 'time, s',
      yLabel: 'size',
      mark: 2.5,
    });
    expect(isWhole(text)).toBe(true);
    expect(text).toContain('a &lt; b');
    expect(text).toContain('time, s');
    expect(text.match(/<polygon/g)).toHaveLength(1);
    expect(text).not.toContain('>low<');
  });

  it('handle a single value and no values', () => {
    const one = { name: 'one', y: [5], colour: '--tide', kind: 'bars' } as const;
    expect(
      isWhole(chartSvg({ x: [2], series: [one], xLabel: 'x', yLabel: 'items', zero: true })),
    ).toBe(true);
    expect(
      isWhole(
        chartSvg({ x: [], series: [{ ...one, y: [], kind: 'line' }], xLabel: 'x', yLabel: 'y' }),
      ),
    ).toBe(true);
  });

  it('draw a heat map with a cell for each number', () => {
    const text = heatSvg({
      title: '',
      x: ['low', 'high'],
      y: [1, 2],
      values: [
        [0, 1],
        [2, Number.NaN],
      ],
      xLabel: 'dose',
      yLabel: 'day',
      unit: 'mg',
    });
    expect(isWhole(text)).toBe(true);
    expect(text.match(/<rect /g)).toHaveLength(1 + 3 + 50);
  });
});
