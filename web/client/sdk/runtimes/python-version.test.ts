import { expect, test } from 'vitest';
import { clausesOf, compareVersions, satisfies } from './python-version.ts';

test('versions are ordered as in PEP 440, in any spelling', () => {
  const ascending =
    '0.9 1.dev0 1.0.dev456 1.0a1 1.0a2.dev456 1.0-ALPHA12 1.0b1.dev456 1.0b2 1.0b2.post345.dev456 1.0b2-345 1.0c1 1.0rc2 v1 1.0.post456.dev34 1.0.post456 1.0.15 1.10 2024.1 1!0.1'.split(
      ' ',
    );
  expect(ascending.toReversed().toSorted(compareVersions)).toEqual(ascending);
});

test.each([
  ['>=1.2,!=1.5.*,<2', '1.2 1.2.0 1.10', '1.1 1.5 1.5.3 2 2.0rc1'],
  ['~=2.2', '2.2 2.9', '2.1 3.0'],
  ['~=2.0.0', '2 2.0.5', '2.1'],
  ['==3.0.*', '3 3.0.9 3.0rc1', '3.1 1!3.0'],
  ['==1.0', '1 1.0.0 1.0+cpu', '1.0.post1 1.0rc1'],
  ['==1.0+cpu', '1.0+cpu', '1.0 1.0+gpu'],
  ['===1.0', '1.0', '1.0.0'],
  ['>1.0', '1.0.1', '1.0 1.0.post1'],
  ['>1.0rc1', '1.0rc2 1.0', '1.0rc1'],
  ['<1.0rc2', '1.0rc1', '1.0rc2'],
  ['>=3.6.*', '3.6 3.14.2', '3.5'],
])('%s takes %s, but not %s', (specifier, taken, others) => {
  const all = `${taken} ${others}`.split(' ');
  expect(all.filter((version) => satisfies(version, specifier)).join(' ')).toBe(taken);
});

test.each(['=1', '~=1', '>=one', '1.0', '^1.0'])('%s is no specifier', (text) => {
  expect(clausesOf(text)).toBeUndefined();
});
