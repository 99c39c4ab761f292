import { expect, test } from 'vitest';
import { parseTypedJson, toTypedJson } from './typed-json.ts';

test('every type of item or result survives a round trip', () => {
  const value = {
    plain: [1, -0, 'text', null, true],
    none: [Number.NaN, Infinity, -Infinity],
    date: new Date('2026-05-01T12:00:00Z'),
    big: 2n ** 70n,
    bytes: Uint8Array.of(7, 0, 255, 7).subarray(1, 3),
    set: new Set([1, new Date(0)]),
    map: new Map<unknown, unknown>([[1, new Map([['deep', 1n]])]]),
  };
  expect(parseTypedJson(toTypedJson(value))).toEqual(value);
});

test('escapes an object that looks like a tagged value', () => {
  expect(parseTypedJson(toTypedJson({ $date: 'no date', $set: 1 }))).toEqual(
    new Map<string, unknown>([
      ['$date', 'no date'],
      ['$set', 1],
    ]),
  );
});

test('writes a typed array as a list, and rejects an invalid date', () => {
  expect(toTypedJson(Float64Array.of(1, Number.NaN))).toBe('[1,{"$number":"NaN"}]');
  expect(() => parseTypedJson('{"$date":"May"}')).toThrow('"May" is not a valid date');
});
