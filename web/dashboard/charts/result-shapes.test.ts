import { describe, expect, it } from 'vitest';
import {
  bitmapOf,
  heatMapOf,
  lineChartOf,
  pictureSize,
  rowsMax,
  reducedSummaryOf,
  tileOf,
} from './result-shapes.ts';

describe('charts of a reduced value', () => {
  it('draws pairs and objects of numbers, largest first, twenty at most', () => {
    expect(
      reducedSummaryOf([
        ['a', 1],
        ['b', 3],
      ]),
    ).toMatchObject({
      charts: [
        {
          title: '',
          bars: [
            ['b', 3],
            ['a', 1],
          ],
          all: 2,
        },
      ],
      figures: [],
    });
    const many = reducedSummaryOf(
      Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`k${i}`, i])),
    );
    expect(many?.charts[0]).toMatchObject({ all: 50 });
    expect(many?.charts[0]?.bars).toHaveLength(20);
  });

  it('shows a record of a few numbers as figures, in its order', () => {
    const best = { steps: 685, n: 8_400_511 };
    expect(reducedSummaryOf(best)).toMatchObject({ charts: [], figures: Object.entries(best) });
    expect(reducedSummaryOf(new Map(Object.entries(best)))?.charts).toHaveLength(1);
  });

  it('finds charts inside an object, and its numbers beside them', () => {
    expect(
      reducedSummaryOf({ lines: 3, totalWords: 9, words: [['and', 2]], note: 'x' }),
    ).toMatchObject({
      charts: [{ title: 'words', bars: [['and', 2]], all: 1 }],
      figures: [
        ['lines', 3],
        ['total words', 9],
      ],
    });
  });

  it('lists every field that it does not draw', () => {
    const undrawn = { ok: true, none: null, best: { at: [1, 2] }, seeds: [1, 2], big: 2n ** 70n };
    const numbers = Array.from({ length: 12 }, (_, i) => [`n${i}`, i === 0 ? Number.NaN : i]);
    const map = { x: [1], y: [2], values: [[3]], note: 'rough' };
    expect(
      reducedSummaryOf({ words: [['and', 2]], ...undrawn, ...Object.fromEntries(numbers), map }),
    ).toMatchObject({
      figures: numbers,
      others: [...Object.entries(undrawn), ['map note', 'rough']],
    });
    const lines = { x: [1, 2], series: [{ y: [1, 2] }, { y: [1] }] };
    expect(reducedSummaryOf({ map, lines })?.others.at(-1)).toEqual(['lines', lines]);
  });

  it.each([
    [null],
    [7],
    [[]],
    [[1, 2]],
    ['text'],
    [{}],
    [{ a: 'x' }],
    [new Uint8Array(3)],
    [[['a', Number.NaN]]],
  ])('draws no chart of %j', (value) => expect(reducedSummaryOf(value)).toBeNull());
});

describe('a drawing and a table of a reduced value', () => {
  const svg = '<svg xmlns="http://www.w3.org/2000/svg"/>';

  it.each([
    svg,
    `\n${svg}`,
    `<?xml version="1.0"?>\n<!DOCTYPE svg PUBLIC "-//W3C//DTD SVG 1.1//EN" "x">\n${svg}`,
  ])('is the SVG %j', (text) => {
    expect(reducedSummaryOf(text)).toMatchObject({ drawings: [{ title: '', svg: text }] });
    expect(reducedSummaryOf({ theTree: text, note: 'a<svg' })).toMatchObject({
      drawings: [{ title: 'the tree', svg: text }],
      others: [['note', 'a<svg']],
    });
  });

  it('has a column for each key of any row', () => {
    const rows = [
      { month: 'May', rain: 40 },
      { month: 'June', dry: true },
    ];
    const table = {
      columns: ['month', 'rain', 'dry'],
      rows: [
        ['May', 40, null],
        ['June', null, true],
      ],
      all: 2,
    };
    expect(reducedSummaryOf(rows)?.tables).toEqual([{ ...table, title: '' }]);
    expect(reducedSummaryOf({ byMonth: rows })?.tables).toEqual([{ ...table, title: 'by month' }]);
    expect(
      reducedSummaryOf(Array.from({ length: 1_000 }, (_, n) => ({ n })))?.tables[0],
    ).toMatchObject({
      all: 1_000,
      rows: { length: rowsMax },
    });
  });

  it.each([[[{ a: [1] }]], [[{}]], [[{ a: 1 }, 2]], ['see <svg>']])(
    'does not treat %j as either',
    (value) => expect(reducedSummaryOf(value)).toBeNull(),
  );
});

describe('pictures of a reduced value', () => {
  const heatmap = { x: [1, 2], y: ['a'], values: [[3, 4]], xLabel: 'n' };
  it('detects a heat map from two axes and a full grid of numbers', () => {
    expect(reducedSummaryOf({ best: 4, heatmap })).toMatchObject({
      heatmaps: [{ ...heatmap, title: '', unit: '' }],
      figures: [['best', 4]],
    });
    expect(reducedSummaryOf(heatmap)?.heatmaps).toHaveLength(1);
    for (const wrong of [
      { values: [[3]] },
      {
        values: [
          [3, 4],
          [5, 6],
        ],
      },
      { values: [[3, 'x']] },
      { x: [] },
      { y: [null] },
    ])
      expect(heatMapOf({ ...heatmap, ...wrong })).toBeNull();
  });

  it('detects a line chart if the series match the axis, with a band if both edges exist', () => {
    const lines = {
      x: [0, 1],
      series: [
        { name: 'a', y: [1, 2], low: [0, 1], high: [2, 3] },
        { name: 'b', y: [1, 2], low: [0] },
      ],
      mark: 3,
    };
    expect(reducedSummaryOf({ lines })?.lines[0]).toMatchObject({
      mark: 3,
      series: [
        { name: 'a', band: { low: [0, 1], high: [2, 3] } },
        { name: 'b', band: null },
      ],
    });
    expect(lineChartOf({ x: [0, 1], series: [{ name: 'a', y: [1] }] })).toBeNull();
    expect(lineChartOf({ x: [], series: [] })).toBeNull();
  });

  it('detects an image if the bytes match the size', () => {
    const image = { width: 2, height: 1, rgba: new Uint8Array(8) };
    expect(reducedSummaryOf({ image })?.images).toMatchObject([{ width: 2, height: 1 }]);
    expect(bitmapOf({ ...image, height: 2 })).toBeNull();
  });
});

describe('tiles', () => {
  const rgba = new Uint8Array(16);
  it('accepts only a tile whose bytes match its size', () => {
    expect(tileOf({ x: 0, y: 4, width: 2, height: 2, rgba })).not.toBeNull();
    expect(tileOf({ x: 0, y: 4, width: 3, height: 2, rgba })).toBeNull();
    expect(tileOf({ x: -1, y: 4, width: 2, height: 2, rgba })).toBeNull();
    expect(tileOf({ x: 0, y: 0, width: 2, height: 2, rgba: [...rgba] })).toBeNull();
    expect(tileOf({ x: 0, y: 0, width: 0, height: 0, rgba: new Uint8Array(0) })).toBeNull();
  });

  it('requires a picture size that a browser can hold', () => {
    expect(pictureSize({ width: 1536, height: 1024 })).toEqual({ width: 1536, height: 1024 });
    expect(pictureSize({ width: 1e6, height: 1e6 })).toBeNull();
    expect(pictureSize({ width: '2', height: 2 })).toBeNull();
    expect(pictureSize(null)).toBeNull();
  });
});
