import { expect, test } from 'vitest';
import { replaceDynamicImports } from './replace-dynamic-imports.ts';

test.each([
  ["await import('a')", "await lull$import('a')"],
  ['import /* c */ (import // d\n(x))', 'lull$import /* c */ (lull$import // d\n(x))'],
  ['class A { x = `${import(y)}` }', 'class A { x = `${lull$import(y)}` }'],
])('replaces the calls in %j', (code, replaced) => {
  expect(replaceDynamicImports(code)).toBe(replaced);
});

test('leaves text, methods and import.meta alone', () => {
  const code = "const o = { import(x) {} }; o.import('import(a)', /import(b)/, import.meta.url)";
  expect(replaceDynamicImports(code)).toBe(code);
});

test('refuses code that may import in a way that it cannot parse', () => {
  expect(() => replaceDynamicImports("import.later('a')")).toThrow(SyntaxError);
  expect(replaceDynamicImports('not JavaScript')).toBe('not JavaScript');
});
