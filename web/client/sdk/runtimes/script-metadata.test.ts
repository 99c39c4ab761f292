import { expect, test } from 'vitest';
import { formatRequirement } from './requirement.ts';
import { scriptMetadataOf, withDependency } from './script-metadata.ts';

const block = (...lines: string[]) =>
  `# /// script\n${lines.map((one) => `# ${one}\n`).join('')}# ///\n`;
const named = (code: string) =>
  scriptMetadataOf(code, '3.14.2').requirements.map(formatRequirement);

test('the dependencies of the code and of its reduce step are read, if they apply on donors', () => {
  const code = block(
    'requires-python = ">=3.12"',
    'dependencies = [',
    '  "Py_PDF [Crypto, image] (>= 5, <7)",  # why',
    `  "torch; sys_platform != 'emscripten'",`,
    '  "lull",',
    ']',
  );
  expect(
    named(`${code.replaceAll('\n', '\r\n')}x = 1\n${block('dependencies = ["six"]')}`),
  ).toEqual(['py-pdf[crypto,image]>=5,<7', 'six']);
});

test.each([
  ['# /// script\n# dependencies = []\nimport a', 'is not closed'],
  [block('', 'dependencies = [pypdf]'), 'is invalid in its line 3'],
  [block('dependencies = "pypdf"'), 'is invalid. Name packages like this'],
  [block('dependencies = ["pypdf=5"]'), 'an invalid dependency, "pypdf=5"'],
  [block('dependencies = ["pypdf 5"]'), 'an invalid dependency, "pypdf 5"'],
  [block('dependencies = ["a; b"]'), 'an invalid dependency, "a; b"'],
  [block('requires-python = "<3.13"'), 'requires Python <3.13, but donors run 3.14.2'],
])('%j is refused', (code, message) => {
  expect(() => named(code)).toThrow(message);
});

test.each([
  ['import b', `${block('dependencies = ["b"]')}import b`],
  ['#!/bin/python\nimport b', `#!/bin/python\n${block('dependencies = ["b"]')}import b`],
  [block(), block('dependencies = ["b"]')],
  [block('dependencies = []'), block('dependencies = ["b"]')],
  [block('dependencies = ["a[c]"]'), block('dependencies = ["b", "a[c]"]')],
  [block('dependencies = [', '  "a",', ']'), block('dependencies = [', '  "b",', '  "a",', ']')],
])('a package is added to %j', (code, edited) => {
  expect(withDependency(code, 'b')).toBe(edited);
});
