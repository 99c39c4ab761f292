import { describe, expect, it } from 'vitest';
import { rowOf } from '../values/table-row-codec.ts';
import {
  formatEstimate,
  bytes,
  count,
  duration,
  formatItemRange,
  numberFormats,
  percent,
  plural,
  formatMultiline,
  rate,
  formatInline,
  formatWholeSeconds,
  formatTimeLeft,
} from './format.ts';

describe('number formatting', () => {
  it.each(['C', 'C.UTF-8', 'en-US@posix', '', '*', undefined])(
    'uses English for %j',
    (language) => {
      expect(numberFormats(language).decimal(1_234.5, 1)).toBe('1\u202f234.5');
    },
  );

  it.each(['de_DE', 'de_DE.UTF-8', 'de-DE@euro'])('understands the POSIX locale %s', (language) => {
    expect(numberFormats(language).decimal(1_234.5, 1)).toBe('1.234,5');
  });

  it('follows the locale', () => {
    const german = numberFormats('de-DE');
    expect([german.count(43_200), german.decimal(1.25, 1), german.decimal(1_234.5, 2)]).toEqual([
      '43.200',
      '1,3',
      '1.234,50',
    ]);
    expect(numberFormats('fr').decimal(0.5, 1)).toBe('0,5');
    expect([
      numberFormats('en-GB').count(1_000_000),
      numberFormats('en').decimal(1_234.5, 1),
    ]).toEqual(['1\u202f000\u202f000', '1\u202f234.5']);
    expect([numberFormats('en').figure(12_345, 3), german.figure(0.001_234, 2)]).toEqual([
      '12\u202f300',
      '0,0012',
    ]);
  });

  it('groups digits and pluralises the noun', () => {
    expect(count(43_200)).toBe('43\u202f200');
    expect(plural(1, 'part')).toBe('1 part');
    expect(plural(0, 'part')).toBe('0 parts');
  });

  it.each([
    [0, '0 s'],
    [0.3, '< 1 ms'],
    [82, '82 ms'],
    [400, '0.4 s'],
    [1_240, '1.2 s'],
    [59_600, '1 min'],
    [252_000, '4 min 12 s'],
    [660_000, '11 min'],
    [13_260_000, '3 h 41 min'],
    [187_200_000, '2 d 4 h'],
    [-1, '–'],
    [Number.NaN, '–'],
  ])('formats %d ms as %s', (ms, expected) => expect(duration(ms)).toBe(expected));

  it('rounds estimates coarsely', () =>
    expect([0, 12_000, 54_000, 170_000, 4_000_000, 400_000_000].map(formatEstimate)).toEqual([
      'a few seconds',
      '20 s',
      '60 s',
      '3 min',
      '2 h',
      '5 days',
    ]));

  it('shows live durations in whole seconds', () => {
    expect(formatWholeSeconds(8_400)).toBe('8 s');
    expect(formatWholeSeconds(252_000)).toBe('4 min 12 s');
  });

  it.each([
    [null, 'time left not known yet'],
    [0.2, 'almost there'],
    [4, 'a few seconds left'],
    [41, 'about 40 s left'],
    [68, 'about 70 s left'],
    [340, 'about 6 min left'],
    [3_700, 'about 62 min left'],
    [7_300, 'about 2 h left'],
    [400_000, 'about 5 days left'],
    [Number.POSITIVE_INFINITY, 'time left not known yet'],
  ])('formats %s seconds left as %s', (seconds, expected) =>
    expect(formatTimeLeft(seconds)).toBe(expected),
  );

  it('formats byte sizes, and rates with significant digits only', () => {
    expect([0, 640, 222_300_000, 1_180_000_000, 2 ** 30, 1_048_000].map(bytes)).toEqual([
      '0 B',
      '640 B',
      '212 MB',
      '1.1 GB',
      '1 GB',
      '1 MB',
    ]);
    expect([0, 0.04, 1.27, 20.6, 1_204.4].map(rate)).toEqual([
      '0',
      '0.04',
      '1.3',
      '21',
      '1\u202f204',
    ]);
  });

  it('never rounds up to 100 percent', () => {
    expect(percent(0.99999)).toBe('99.9\u202f%');
    expect(percent(13 / 9_000_000)).toBe('<\u202f0.1\u202f%');
    expect(percent(0.001)).toBe('0.1\u202f%');
    expect(percent(1)).toBe('100\u202f%');
  });

  it('formats an item by its index, and a range by its ends', () => {
    expect(formatItemRange([17, 18])).toBe('#17');
    expect(formatItemRange([120, 240])).toBe('#120 – 239');
  });

  it('shows any value on one bounded line', () => {
    expect(formatInline({ spiral: 0.91, bar: true, tags: ['a'] })).toBe(
      '{ spiral: 0.91, bar: true, tags: ["a"] }',
    );
    expect(formatInline({ rgba: new Uint8Array(65_536), x: 0 })).toBe(
      '{ rgba: 64 kB of data, x: 0 }',
    );
    expect(formatInline([new Float64Array([1.5, Number.NaN]), new ArrayBuffer(3)])).toBe(
      '[[1.5, NaN], 3 B of data]',
    );
    expect(formatInline(new Float32Array(21))).toBe(`[${'0, '.repeat(20)}…]`);
    expect(formatInline(new Date('soon'))).toBe('Invalid Date');
    expect(formatInline(undefined)).toBe('nothing');
    expect(formatInline(10n)).toBe('10n');
    expect(formatInline(new Map([['a', 1]]))).toBe('{ a: 1 }');
    expect(formatInline({ tags: new Set(['x', 'y']) })).toBe('{ tags: ["x", "y"] }');
    expect(formatInline('x'.repeat(500))).toHaveLength(90);
    const deep: unknown[] = [];
    deep.push(deep);
    expect(formatInline(deep).length).toBeLessThan(90);
  });
});

describe('multi-line values', () => {
  it('are indented JSON without binary data', () => {
    expect(formatMultiline({ a: [1], rgba: new Uint8Array(2_048), m: new Map([['k', 2n]]) })).toBe(
      '{\n  "a": [\n    1\n  ],\n  "rgba": "(2 kB of data)",\n  "m": {\n    "k": "2n"\n  }\n}',
    );
    expect(formatMultiline('x'.repeat(9_000))).toHaveLength(8_000);
    expect([undefined, 10n, Number.NaN].map((value) => formatMultiline(value))).toEqual([
      'nothing',
      '10n',
      'NaN',
    ]);
    expect(formatMultiline([new Int16Array([-1]), Infinity])).toBe(
      '[\n  [\n    -1\n  ],\n  "Infinity"\n]',
    );
  });
});

it('show a table row in column order, with numbers as written', () => {
  const row = rowOf([
    { column: 'version', value: 1.1, text: '1.10', float: true },
    { column: '2020', value: 'a', text: 'a', float: false },
  ]);
  expect(formatInline(row)).toBe('{ version: 1.10, 2020: "a" }');
  expect(formatMultiline(row)).toBe('{\n  "version": 1.10,\n  "2020": "a"\n}');
});
