import { expect, test } from 'vitest';
import { encodedPythonValue } from '../../lib/encoding/encoded-python-value.ts';
import { encodeValue, isWellFormed } from '../../lib/encoding/value-codec.ts';
import { decodeValue } from './decode-value.ts';

const python = (tree: unknown) => encodedPythonValue(encodeValue(tree));
const convert = (tree: unknown) => decodeValue(encodeValue(python(tree)));
const tooLarge = /^\(too large to convert/;

test('lists that claim more elements than they have take no memory', () => {
  // Allocated as claimed, these would take 80 GB.
  const header = [0xdd, 0x00, 0x0f, 0x00, 0x00];
  const bytes = new Uint8Array(2 ** 20).fill(0xc1);
  bytes.set(Array.from({ length: 10_000 }, () => header).flat());
  expect(() => decodeValue(bytes)).toThrow('Unrecognized type');
  expect(isWellFormed(bytes)).toBe(false);
});

test('the Python values in one result share the limit on expansion', () => {
  const range = (length: number) => python(['range', 0, length, 1]);
  const [first, second] = decodeValue(
    encodeValue([range(10_000), range(2 ** 21 - 1)]),
  ) as unknown[];
  expect(first).toHaveLength(10_000);
  expect(typeof second === 'string' && second).toMatch(tooLarge);
});

test('categories count each time that they are used', () => {
  let tree: unknown = 'x'.repeat(1_000);
  for (let level = 0; level < 24; level++) tree = ['pandas.Categorical', [0, 0, 0], [0, tree]];
  expect(convert(['Fraction', tree, 1])).toMatch(tooLarge);
});

test.each(['__proto__', 'constructor', 'toString'])(
  '%s is only text, as a tag or a key',
  (name) => {
    expect(convert([name, 'return 1'])).toBe(`<${name}>`);
    const entries = convert([2, name, [2, 'inherited', true]]);
    expect(entries).not.toHaveProperty('inherited');
  },
);
