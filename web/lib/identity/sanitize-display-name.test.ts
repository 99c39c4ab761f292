import { expect, test } from 'vitest';
import { nameOf } from './generated-names.ts';
import { displayNameCharsMax, sanitizeDisplayName } from './sanitize-display-name.ts';

test.each([
  ['  Anna\n B. ', 'Anna B.'],
  ['Zoë', 'Zoë'],
  ['नमस्ते', 'नमस्ते'],
  ['a\u202Eb\u0000c', 'a b c'],
  ['“Anna” (you)', "'Anna' (you)"],
  ['O"Neil', "O'Neil"],
  [`e${'\u0317'.repeat(40)}`, 'e\u0317\u0317\u0317'],
  ['x'.repeat(200), 'x'.repeat(displayNameCharsMax)],
  [' \u200B ', ''],
  ['👩🏽\u200D🔬 🏳\uFE0F\u200D🌈', '👩🏽\u200D🔬 🏳\uFE0F\u200D🌈'],
  ['علی\u200Cرضا', 'علی\u200Cرضا'],
  ['क्\u200Dष', 'क्\u200Dष'],
  ['An\u200Dn', 'An n'],
  ['\u200D\u200C', ''],
  ['ی\u200C\u200Cر', 'ی ر'],
  [`${'x'.repeat(displayNameCharsMax - 2)}👩\u200D🔬`, `${'x'.repeat(displayNameCharsMax - 2)}👩`],
])('sanitises %j to %j', (text, name) => {
  expect(sanitizeDisplayName(text)).toBe(name);
  expect(sanitizeDisplayName(name)).toBe(name);
});

test('rejects a name that looks like a generated one', () => {
  const theirs = nameOf('ab'.repeat(32));
  for (const text of [
    theirs,
    theirs.toUpperCase(),
    `"${theirs}"`,
    theirs.replace('-', '"'),
    theirs.replace('-', ' '),
    ` ${theirs.replace('-', ' – ')}!`,
  ])
    expect(sanitizeDisplayName(text)).toBe('');
  expect(sanitizeDisplayName('quiet Anna')).toBe('quiet Anna');
});
