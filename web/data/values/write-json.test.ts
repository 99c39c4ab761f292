import { expect, test } from 'vitest';
import { parseJson } from '../../lib/encoding/exact-json.ts';
import { conversionBudget, toJavaScript } from './python/to-javascript.ts';
import { parseCommandLine } from './wasi/command-line-parser.ts';
import { expandCommand } from './wasi/expand-command.ts';
import { toJson } from './write-json.ts';

const fromPython = (...node: unknown[]) =>
  toJavaScript(node, conversionBudget(100), () => undefined);
const moment = ['datetime', 2024, 3, 5, 14, 30, 0, 123_456, 0, null, null];

test.each<[unknown, string]>([
  [[NaN, -Infinity, -0, 5n, undefined], '["NaN","-Infinity",-0,"5",null]'],
  [fromPython(2, 'total', 3, '2023', 1, '__proto__', 2), '{"total":3,"2023":1,"__proto__":2}'],
  [fromPython(2, 'total', 3, 2023, 1), '[["total",3],[2023,1]]'],
  [fromPython(...moment), '"2024-03-05T14:30:00.123456Z"'],
  [fromPython('pandas.Timestamp', moment, 7, 'ns', null), '"2024-03-05T14:30:00.123456007Z"'],
  [fromPython('numpy.scalar', '<M8[us]', -1), '"1969-12-31T23:59:59.999999Z"'],
])('%o is written as %s', (value, json) => {
  expect(toJson(value)).toBe(json);
});

test('plain data is written as by JSON.stringify', () => {
  const row = { text: 'a\n"\ud800', none: undefined, empty: [{}, []], big: 1e21 };
  const value = [row, { nested: [row, null, true] }];
  expect(toJson(value)).toBe(JSON.stringify(value));
  expect(toJson(value, { isIndented: true })).toBe(JSON.stringify(value, null, 2));
});

test('a cycle and an explosion of shared objects are refused', () => {
  const cycle: unknown[] = [];
  cycle.push(new Set([cycle]));
  expect(() => toJson(cycle)).toThrow('contains itself');
  const doubled = Array.from({ length: 60 }).reduce((half) => [half, half], []);
  expect(() => toJson(doubled)).toThrow('too many times');
});

test('holes and overlapping views count as repeats', () => {
  const { buffer } = new Uint8Array(100);
  const views = Array.from({ length: 100 }, () => new Uint8Array(buffer));
  for (const value of [Array(1_000), views])
    expect(() => toJson(value, { repeatedCharsMax: 1_000 })).toThrow('too many');
});

test('a program gets the same JSON', () => {
  const item = { high: Infinity, values: Float32Array.of(1) };
  const { stdin } = expandCommand(parseCommandLine('tool'), item, 0);
  expect(stdin).toBe('{"high":"Infinity","values":[1]}');
});

test('an integer beyond the range of numbers is read and written whole', () => {
  const digits = '7'.repeat(400);
  expect(toJson(parseJson(digits))).toBe(`"${digits}"`);
});
