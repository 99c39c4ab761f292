import { describe, expect, it } from 'vitest';
import { appendSample, BusyCores, emptySeries } from './time-series.ts';

describe('time series', () => {
  it('keeps the newest values up to its capacity', () => {
    let series = emptySeries(1_000, 3);
    for (const value of [1, 2, 3, 4]) series = appendSample(series, value);
    expect(series.values).toEqual([2, 3, 4]);
  });

  it('averages busy cores over time, including parts longer than a step', () => {
    const busy = new BusyCores(0);
    busy.update(3, 1_000);
    expect(busy.mean(4_000)).toBe(2.25);
    expect(busy.mean(8_000)).toBe(3);
    busy.update(0, 9_000);
    expect([busy.mean(12_000), busy.mean(16_000)]).toEqual([0.75, 0]);
  });
});
