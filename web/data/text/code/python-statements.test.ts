import fc from 'fast-check';
import { expect, test } from 'vitest';
import { importsIn, namesBoundBy, parsePython } from './python-statements.ts';

/** Each import, after the keywords of the blocks around it. */
const imports = (code: string) =>
  parsePython(code).flatMap((statement) =>
    importsIn(statement).map(({ module, names }) =>
      [...statement.parents.map(({ keyword }) => keyword), module, ...names].join(' '),
    ),
  );

test.each([
  ['import données, 数据 as d, ﬁt', ['données', '数据', 'fit']],
  ['\uFEFFimport a . b, \\\r\n  c\r\n', ['a.b', 'c']],
  ['from.a import(b as c, # import d\n e,)\nfrom ... import *', ['.a b e', '... *']],
  [
    'try:\n  x = [\n1.]\n# comment\n  import a\nexcept E: import b; import c\nimport d',
    ['try a', 'except b', 'except c', 'd'],
  ],
  ['async def f(a: int = {1: 2}): import a', ['def a']],
  ['match a, b:\n\tcase {1: c}: import a\nmatch: int; import b', ['match case a', 'b']],
  ['"""\\"""\nimport a\n"""\nr"\\""; import b', ['b']],
  ['f"{d["#"]:#>{w}} {{"; import a\nt"{x:\'^9}"; import b', ['a', 'b']],
  ['x = "unterminated\nimport a', ['a']],
])('the imports of %j', (code, expected) => expect(imports(code)).toEqual(expected));

test.each([
  ['async def run[T](item): pass', ['run']],
  ['import a.b, c as d\nfrom e import (f as g,\n h)', ['a', 'd', 'g', 'h']],
  ['a = (b, *c) = f(d=1)', ['a', 'b', 'c']],
  ['a: dict[b, c] = lambda d, e=1: 0', ['a']],
  ['a.b = c[d, e] = 1; f == 1; g += 1; h: int', []],
])('the names that %j binds', (code, names) =>
  expect(parsePython(code).flatMap(namesBoundBy)).toEqual(names),
);

test('half-typed code can be read', () => {
  const unit = fc.constantFrom(
    'from ',
    'import ',
    'as ',
    'def ',
    'f"',
    ...'a.,:;=(){}"\\#\n '.split(''),
  );
  fc.assert(
    fc.property(fc.string({ unit }), (code) => {
      expect(() => parsePython(code).map(namesBoundBy)).not.toThrow();
    }),
    { seed: 1, numRuns: 2_000 },
  );
});
