import { describe, expect, it } from 'vitest';
import { chartSvg, heatSvg } from './figure-svg.ts';

const isWhole = (text: string) =>
  text.startsWith('<svg ') && text.trimEnd().endsWith('</svg>') && !text.includes('NaN');

describe('SVG figures', () => {
  it.each([
    [[0, 5e8], '500\u202f000\u202f000'],
    [[1e-300, 4e-300], '3e-300'],
    [[-1.7e308, 1.7e308], '1e+308'],
    [[0.3, 0.1 + 0.2], '0.30000000000000004'],
  ])('label the range %j exactly', (y, label) => {
    const series = [{ name: 'y', y, colour: '--tide', kind: 'line' }] as const;
    const text = chartSvg({ x: y, series, xLabel: '', yLabel: '' });
    expect(isWhole(text)).toBe(true);
    expect(text).toContain(`>${label}<`);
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
