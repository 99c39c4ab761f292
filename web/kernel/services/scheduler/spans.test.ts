import { describe, expect, it } from 'vitest';
import type { Range } from '../../../protocol/schemas.ts';
import { countSpanItems, endAfter, spansBefore, spansFrom, splitIntoParts } from './spans.ts';

describe('the rest of a split part', () => {
  const spans = [
    { range: [0, 10] as Range, round: 0 },
    { range: [20, 30] as Range, round: 2 },
  ];

  it('starts after the retained items, across gaps', () => {
    const ranges = spans.map(({ range }) => range);
    expect([0, 9, 10, 15, 20, 99].map((keep) => endAfter(ranges, keep))).toEqual([
      0, 9, 20, 25, 30, 30,
    ]);
  });

  it('and its head add up to the whole', () => {
    for (let at = 0; at <= 31; at++)
      expect(countSpanItems(spansBefore(spans, at)) + countSpanItems(spansFrom(spans, at))).toBe(
        20,
      );
    expect(spansBefore(spans, 25)).toEqual([spans[0], { range: [20, 25], round: 2 }]);
    expect(spansFrom(spans, 25)).toEqual([{ range: [25, 30], round: 2 }]);
  });

  it('is split into parts of one round each', () => {
    expect([...splitIntoParts(spans, 3)]).toEqual([
      [
        0,
        [
          [0, 7],
          [7, 10],
        ],
      ],
      [
        2,
        [
          [20, 27],
          [27, 30],
        ],
      ],
    ]);
    expect([...splitIntoParts(spans, 1)]).toEqual([
      [0, [[0, 10]]],
      [2, [[20, 30]]],
    ]);
  });
});
