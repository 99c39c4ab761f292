import { describe, expect, test } from 'vitest';
import { attachSource, withoutSourceMap } from './attached-source.ts';
import { toJavaScript } from './compile-module.ts';
import { compileModule, needsBundling, writtenSourceOf } from './lazy-compiler.ts';

async function defaultExportOf(source: string): Promise<unknown> {
  const url = `data:text/javascript,${encodeURIComponent(await compileModule(source))}`;
  return ((await import(/* @vite-ignore */ url)) as { default: unknown }).default;
}

test.each([
  'const a = 1, b = 2, c = 0; export default a < b > (c);',
  'const a = 1, B = 2, c = 0; export default a<B>(c) && a<Infinity>(c);',
  'import unused from "x";\r\nclass A { field; static #own = 1 }\r\n',
  '\uFEFFawait using file = open(); export default /(?i:a)[\\p{L}--b]/v;',
  'let type = 1, declare = 2; type\ndeclare',
])('JavaScript is left as it is: %j', async (source) => {
  expect(await compileModule(source)).toBe(source);
});

describe('TypeScript', () => {
  test.each<[string, string, unknown]>([
    ['annotations', 'let n!: number; n = 2; export default ((a?: number): number => n!)();', 2],
    [
      'assertions',
      'export default [<const>"a", { n: 1 } satisfies object as {}];',
      ['a', { n: 1 }],
    ],
    ['only type arguments', 'export default new Set<number>([1, 1]).size;', 1],
    ['only a class as one', 'class P {} export default Array.of<P>(1);', [1]],
    [
      'overloads',
      'function f(a: 1): 1;\nfunction f<T>(this: void, a: T) { return a; }\nexport default f(1);',
      1,
    ],
    [
      'imports and exports of types',
      `import type { Task } from 'lull'; import { type Job, Net } from 'lull';
      type Both = Task | Net; const one = 1; export { Both, Task, one as default, type Job };`,
      1,
    ],
    [
      'declarations',
      'declare const far: 1; namespace T.U { export type N = 1 } export default typeof far;',
      'undefined',
    ],
    [
      'enums',
      `enum E { A, B = 4, C, D = B | E.C << 1, 'e-f' = 'text', default = -1, }
      export const enum Z {} export default E;`,
      {
        A: 0,
        B: 4,
        C: 5,
        D: 14,
        'e-f': 'text',
        default: -1,
        0: 'A',
        4: 'B',
        5: 'C',
        14: 'D',
        '-1': 'default',
      },
    ],
    [
      'classes',
      `abstract class A<T> implements I, J { abstract a: T; declare d: T; [key: string]: unknown
        constructor(protected readonly x: T) {} abstract f(): void; private g?<U>(): void {} }
      class B extends A<number> { readonly z?: number = 3; constructor(public y = 2) { super(1) } }
      export default { ...new B() };`,
      { x: 1, y: 2, z: 3 },
    ],
    ['an assertion within a product', 'export default 1 + 1 as number * 3;', 6],
    ['an assertion of an object', 'export default (() => <object>{ a: 1 })();', { a: 1 }],
    [
      'arrow types over several lines',
      'const f = () => { return <\nT,\n>(a: T): [\nT\n] => [a] }; export default f()(1);',
      [1],
    ],
    [
      'statements without semicolons',
      `const seen = [0] as number[]
      [1].forEach((n) => seen.push(n))
      type N = number
      ;[2].forEach((n) => seen.push(n))
      class A { get: N
        n = 3
        private ['m'] = 4 }
      export default [...seen, new A().n, new A().m]`,
      [0, 1, 2, 3, 4],
    ],
  ])('runs with %s', async (_, source, value) => {
    expect(await defaultExportOf(source)).toEqual(value);
  });

  test.each([
    'const f = <T,>(a: T, b?: "😀"): T => { HERE };',
    'interface A {\r\n  a: 1;\r\n}\r\nenum E {\r\n  A,\r\n}\r\nconst a = `${1 as 1}` + HERE;',
    'class A { constructor(private size: number) { HERE } }',
  ])('keeps the line and column of what follows the types in %j', (source) => {
    const columnsIn = (text: string) => text.split('\n').map((line) => line.indexOf('HERE'));
    const written = columnsIn(source);
    expect(columnsIn(toJavaScript(source)).slice(0, written.length)).toEqual(written);
  });
});

test.each([
  ['let a: number = 1;\r\nlet b = (;', 'Line 2, column 10: Unexpected token.'],
  ['let a: 1; let a;', "Line 1, column 15: Identifier 'a' has already been declared."],
  ['let a: RegExp = /(/;', 'Line 1, column 18: Invalid regular expression'],
  ['\n namespace N { export const a = 1; }', 'Line 2, column 2: A namespace may hold only types.'],
  ['import a = require("a");', '`import =` is not supported.'],
  ['export = 1;', '`export =` is not supported.'],
  ['@sealed class A {}', 'Line 1, column 1: Browsers cannot run this syntax.'],
])('%j is refused', (source, message) => expect(() => toJavaScript(source)).toThrow(message));

test.each([
  ["import { mean } from 'simple-statistics';", true],
  ["export * from './a.js';", true],
  ["export default () => import('node:zlib');", true],
  ["const { PNG } = require('pngjs');", true],
  ['export default (text) => Buffer.from(text);', true],
  ['export default () => new ReadableStream();', true],
  ['const process = (n) => n; export default process; // Headers', false],
  ["import type { Task } from 'lull';", false],
  ['export default { import: Array.from(\'import a from "a"\') };', false],
  ["export default (require) => require('a');", false],
])('%j needs the bundler: %s', async (source, needs) =>
  expect(await needsBundling(await compileModule(source))).toBe(needs),
);

describe('the attached source', () => {
  const source = '\uFEFFexport default (größe: number) => größe;\r\n';

  test('comes back as it was written, from stored code', async () => {
    const stored = await new Blob([await compileModule(source)]).text();
    expect(await writtenSourceOf(stored)).toBe(source);
    expect(withoutSourceMap(stored)).toBe(' export default (größe        ) => größe;\r\n');
  });

  test.each([source, 'not ( code'])('is ignored if the code is not made from %j', async (claim) => {
    const code = attachSource('export default () => 666;', claim);
    expect(await writtenSourceOf(code)).toBe(code);
  });

  test.each(['\nrun()', '\u2028run()', '`;run()', '*/run()'])('hides no %j after it', (rest) => {
    const code = attachSource('', source) + rest;
    expect(withoutSourceMap(code)).toBe(code);
  });
});
