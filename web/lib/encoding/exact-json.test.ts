import { expect, it } from 'vitest';
import { parseJson } from './exact-json.ts';

it.each([
  ['9007199254740993', 9007199254740993n],
  ['[-12345678901234567890, 1]', [-12345678901234567890n, 1]],
  // A number holds these exactly.
  ['100000000000000000000', 1e20],
  ['1234567890123456', 1234567890123456],
  // These are not integers, or not numbers at all.
  [
    '[0.12345678901234567890, 1.5e20, 12345678901234567890e-5]',
    [0.12345678901234568, 1.5e20, 123456789012345.67],
  ],
  [
    '{ "12345678901234567890": "12345678901234567891 \\" 12345678901234567892" }',
    { '12345678901234567890': '12345678901234567891 " 12345678901234567892' },
  ],
])('%s keeps its value', (text, value) => {
  expect(parseJson(text)).toEqual(value);
});

it('reads a long integer after a string of many megabytes', () => {
  const text = `${'a'.repeat(20_000_000)}\\`;
  const [read, integer] = parseJson(`[${JSON.stringify(text)}, 9007199254740993]`) as unknown[];
  expect([read === text, integer]).toEqual([true, 9007199254740993n]);
});

it('rejects invalid JSON', () => {
  expect(() => parseJson('{ 12345678901234567890: 1 }')).toThrow(SyntaxError);
  expect(() => parseJson('012345678901234567890')).toThrow(SyntaxError);
});
