import { expect, test } from 'vitest';
import { describeCall, returnedValue, withReturnedValue } from './describe-call.ts';

const analyse = '<function analyse>';

test.each([
  [[analyse, [7], {}], 'analyse(7)'],
  [[analyse, ['a.txt', null], { fast: true }], 'analyse("a.txt", None, fast=True)'],
  [[analyse, [[1], [2]], null], 'analyse(1), analyse(2)'],
  [['<function <lambda>>', [], {}], '<lambda>()'],
  [['<partial>', [1], {}], 'partial(1)'],
  [[{ name: 'Point', kind: 'plain', fields: [] }, [1, 2], {}], 'Point(1, 2)'],
  [['analyse', [7], {}], undefined],
  [[analyse, [7], null], undefined],
  [7, undefined],
])('%j reads as %s', (item, text) => {
  expect(describeCall(item)).toBe(text);
});

test('a long chunk is cut off', () => {
  const rows = Array.from({ length: 10_000 }, (_, n) => [n]);
  expect(describeCall([analyse, rows, null], 20)).toBe('analyse(0), analyse…');
});

test('a value is shown without its effects, and without the list of a chunk of one', () => {
  const printed = { 'lull:effects': [[49], { stdout: new Uint8Array(3) }] };
  expect(returnedValue([analyse, [7], {}], printed)).toEqual([49]);
  expect(returnedValue([analyse, [[7]], null], printed)).toBe(49);
  expect(returnedValue(7, [49])).toEqual([49]);
});

test("an item's result keeps its files, but not what only serves a resume", () => {
  const drew = { value: { 'lull:effects': [49, { drawn: ['random'] }] } };
  const wrote = { value: { 'lull:effects': [49, { written: [[0, 'a', null, false]] }] } };
  expect(withReturnedValue(7, drew)).toEqual({ value: 49 });
  expect(withReturnedValue(7, wrote)).toEqual(wrote);
});
