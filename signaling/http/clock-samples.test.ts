import { expect, it } from 'vitest';
import { ClockSamples } from './clock-samples.ts';

it('returns the server time and the median of other clients, with one sample per address', () => {
  const clocks = new ClockSamples(() => 1_000);
  expect(clocks.exchange('a', 1_000)).toEqual({ server: 1_000, others: null });
  expect(clocks.exchange('a', 5_000)).toEqual({ server: 1_000, others: null });
  expect(clocks.exchange('b', 1_010)).toEqual({ server: 1_000, others: 5_000 });
  expect(clocks.exchange('c', 1_020)).toMatchObject({ others: 5_000 });
  // An outlier counts once, and a client that sends no time does not count.
  expect(clocks.exchange('d', Number.NaN)).toMatchObject({ others: 1_020 });
  expect(clocks.exchange('e', 1_030)).toMatchObject({ others: 1_020 });
});
