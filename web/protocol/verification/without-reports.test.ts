import { expect, test } from 'vitest';
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { encodedPythonValue } from '../../lib/encoding/encoded-python-value.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { withoutReports } from './without-reports.ts';

/** As Python packs a tree: bytes have a length of 32 bits. */
function packed(node: unknown): Uint8Array {
  if (node instanceof Uint8Array) return Uint8Array.of(0xc6, 0, 0, 0, node.length, ...node);
  if (!Array.isArray(node)) return encodeValue(node);
  return concatBytes([Uint8Array.of(0x90 + node.length), ...node.map(packed)]);
}
const resultOf = (tree: unknown) => encodeValue(encodedPythonValue(packed(tree)));
const compared = (tree: unknown) => withoutReports(resultOf(tree));
const wrapped = (value: unknown, ...fields: unknown[]) => [
  2,
  'lull:effects',
  [1, value, [2, ...fields]],
];
const written = (text: string) => ['written', [0, [1, 0, 'a.txt', text, false]]];

test('donors agree whatever their calls have printed or looked up', () => {
  const reports = ['stdout', new Uint8Array(250), 'missing', [0, 'a.ini']];
  expect(compared(wrapped(7, ...reports))).toEqual(compared(7));
  expect(compared(wrapped(7, ...reports, ...written('a')))).toEqual(
    compared(wrapped(7, ...written('a'))),
  );
});

test('they disagree on values, on files, and on anything else in the place of a report', () => {
  const forms = [
    7,
    6,
    wrapped(7, ...written('a')),
    wrapped(7, ...written('b')),
    wrapped(wrapped(7, ...written('a')), 'stdout', new Uint8Array(1)),
    wrapped(7, 'missing', [0, ['alias', 0]]),
    wrapped(7, 'stdout'),
    [2, 'stdout', new Uint8Array(1)],
    [2, 'stdout', new Uint8Array(2)],
  ].map(compared);
  expect(new Set([...forms, withoutReports(encodeValue(7))].map(String)).size).toBe(
    forms.length + 1,
  );
});

test('a truncated result stays as it is', () => {
  const whole = resultOf(wrapped(7, 'stdout', new Uint8Array(3)));
  for (let end = 0; end < whole.length; end++)
    expect(withoutReports(whole.subarray(0, end))).toEqual(whole.subarray(0, end));
});
