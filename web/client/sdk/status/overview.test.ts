import { describe, expect, it } from 'vitest';
import { mergeAdjacentSpans, overlaySpans, overviewSpansMax } from './overview.ts';
import type { Span } from '../../api/types.ts';

const span = (
  first: number,
  end: number,
  state: Span['state'] = 'committed',
  by = 'ann',
): Span => ({ range: [first, end], state, by });

describe('the overview of a job', () => {
  it('shows claims only for undecided items, in order and without overlap', () => {
    const decided = [span(2, 4), span(6, 7, 'failed')];
    expect(
      overlaySpans(decided, [
        span(0, 3, 'claimed', 'bob'),
        span(3, 8, 'claimed', 'cid'),
        span(7, 9, 'claimed', 'bob'),
      ]),
    ).toEqual([
      span(0, 2, 'claimed', 'bob'),
      span(2, 4),
      span(4, 6, 'claimed', 'cid'),
      span(6, 7, 'failed'),
      span(7, 8, 'claimed', 'cid'),
      span(8, 9, 'claimed', 'bob'),
    ]);
  });

  it('merges adjacent spans with the same state and author', () => {
    expect(
      mergeAdjacentSpans([
        span(0, 1),
        span(1, 2),
        span(2, 3, 'committed', 'bob'),
        span(4, 5, 'committed', 'bob'),
      ]),
    ).toEqual([span(0, 2), span(2, 3, 'committed', 'bob'), span(4, 5, 'committed', 'bob')]);
  });

  it('merges spans of different authors when there are too many', () => {
    const many = Array.from({ length: overviewSpansMax + 1 }, (_, n) =>
      span(n, n + 1, 'committed', n % 2 === 0 ? 'ann' : 'bob'),
    );
    expect(mergeAdjacentSpans(many)).toEqual([span(0, overviewSpansMax + 1, 'committed', '')]);
  });
});
