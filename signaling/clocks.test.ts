import { expect, it } from 'vitest';
import { Clocks } from './clocks.ts';

it('returns the server time and the median of other clients, with one sample per address', () => {
  const clocks = new Clocks(() => 1_000);
  expect(clocks.ask('a', 1_000)).toEqual({ server: 1_000, others: null });
  expect(clocks.ask('a', 5_000)).toEqual({ server: 1_000, others: null });
  expect(clocks.ask('b', 1_010)).toEqual({ server: 1_000, others: 5_000 });
  expect(clocks.ask('c', 1_020)).toMatchObject({ others: 5_000 });
  // An outlier counts once, and a client that sends no time does not count.
  expect(clocks.ask('d', Number.NaN)).toMatchObject({ others: 1_020 });
  expect(clocks.ask('e', 1_030)).toMatchObject({ others: 1_020 });
});
