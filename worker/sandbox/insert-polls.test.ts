import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { compileFunction, runInNewContext } from 'node:vm';
import { expect, test, vi } from 'vitest';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';
import { hidePollsInError, hidePollsInFunctions, removePolls } from './hide-polls.ts';
import { insertPolls, pollName } from './insert-polls.ts';

function run(source: string) {
  let polls = 0;
  const scope = { [pollName]: () => void polls++ };
  const value: unknown = runInNewContext(source, scope, 'code');
  return { value: JSON.stringify(value), polls };
}

test.each([
  'let s = 0; for (let i = 0; i < 1e4; i++) s += i; s',
  'let s = 0, n = 0; for (var i = 0; n++, i < 1e4; i++) { if (i % 3) continue; s++ } [s, n, i]',
  'let i = 0; while (true) if (++i === 256 * 40) break; i',
  'let i = 0; while ((i++) < 1e4); i',
  'let i = 0\nwhile (i < 1e4) i++\n++i\ni',
  'let i = 0; do++i;while (i < 1e4); i',
  'let i = 0, s = 0; if (!i) do { if (i % 3) continue; s++ } while (i++, i < 1e4); else s = -1; [i, s]',
  'let i = 0; do if (++i === 256 * 40) break; while (true)\n++i',
  'let i = 0, s = 0; a: do { if (i % 2) continue a; s++ } while (++i < 1e4); s',
  'let s = 0; a: for (let i = 0; i < 1e5; i++) if (s++ > 1e4) break a; s',
  'let i = 0; for (;;) if (++i > 1e4) break; i',
  'let s = 0; a: for (let i = 0; i < 1e4; i++) { if (i % 2) continue a; s += i } s',
  'let s = 0; a: b: for (let i = 0; i < 1e4; i++) { if (i % 2) continue a; s += i } s',
  'let s = 0; a: for (let i = 0; i < 20; i++) for (let j = 0; j < 1e3; j++) if (s++, j > 600) continue a; s',
  'let s = 0; if (s === 0) for (const x of Array(1e4).keys()) s += x; else s = -1; s',
  'let s = 0; if (s === 0) for (let i = 0; i < 1e4; i++) s += i; else s = -1; s',
  'const f = []; for (let i = 0; i < 1e4; i++) f[i] = () => i; [f[0](), f[300]()]',
  'const f = []; for (let i = 0; i < 1e4; i++) f[i] = class { i = i }; new f[300]().i',
  'function* g() { for (let i = 0; i < 1e4; i++) yield i } [...g()].length',
  'const fib = (n) => n < 2 ? n : fib(n - 1) + fib(n - 2); fib(15)',
  'Array.from({ length: 1e4 }, (_, i) => ({ i })).at(-1)',
  'let last; Array(1e4).fill(2).map((x) => last = x ?? 1); last',
  'let s = 0; a: { (() => { a: for (let i = 0; i < 1e4; i++) { if (i % 2) continue a; s++ } })() } s',
  'let s = 0; a: if (!s) (class { static { a: while (s < 1e4) { s++; continue a } } }); s',
  'class A { static of(n) { return n && 1 + this.of(n - 1) } } A.of(100)',
])('%s gives the same result, and polls', (source) => {
  const instrumented = insertPolls(source);
  const { value, polls } = run(instrumented);
  expect(value).toBe(run(source).value);
  expect(polls).toBeGreaterThanOrEqual(30);
  expect(removePolls(instrumented)).toBe(source);
});

/** Each nests `$`, so that inserted text meets labels, a dangling `else` and omitted semicolons. */
const statements = [
  'for (let i = 0; i < 3; i++) $',
  'for (var j = 0; ++tests % 300 && tests < 2e3; j++) $',
  'for (const x of [1, 2]) $',
  'while (++tests % 3 && tests < 2e3) $',
  'do $\nwhile (++tests % 300 && tests < 2e3)',
  'if (++n % 2) $',
  'if (++n % 2) $\nelse n += 7',
  'a: $',
  'a: { $ }',
  '{ try { $ } finally { n += 11 } }',
  'switch (n % 2) { case 0: $\ndefault: n += 13 }',
  'void (() => { $ })()',
  'void [...(function* () { $\nyield })()]',
  'void class { static { $ } }',
];
const innermost = ['n += 6', ';', 'break', 'continue', 'break a', 'continue a', 'return'];

test('statements keep their meaning however they are nested', () => {
  const random = seededRandom('statements');
  const pick = (choices: readonly string[]) =>
    choices[Math.floor(random.fraction() * choices.length)]!;
  const statement = (depth: number): string =>
    depth === 0 ? pick(innermost) : pick(statements).replace('$', () => statement(depth - 1));
  const outcomeOf = (source: string): unknown => {
    try {
      return compileFunction(
        `'use strict'; let n = 0, tests = 0; ${source}; return [n, tests].join()`,
        [pollName],
      )(() => {});
    } catch (error) {
      return (error as Error).name;
    }
  };
  for (let round = 0; round < 600; round++) {
    const source = `(() => { ${statement(2 + (round % 2))}\n++n })()`;
    const instrumented = insertPolls(source);
    expect([source, outcomeOf(instrumented)]).toEqual([source, outcomeOf(source)]);
    expect(removePolls(instrumented)).toBe(source);
  }
});

test('a tight loop polls rarely, and one that calls built-ins every time', () => {
  const pollsOf = (step: string) =>
    run(insertPolls(`const next = (x) => x + 1; for (let i = 0; i < 2560; i++) ${step}`)).polls;
  expect(['Math.sqrt(i)', 'next(i)', '[i].sort()'].map(pollsOf)).toEqual([10, 10, 2560]);
});

test.each([
  'let i = 0; do i++; while (i < 2600)',
  'a: for (let i = 0; i < 2560; i++) if (i < 0) break a',
])('%s polls rarely too', (source) => {
  expect(run(insertPolls(source)).polls).toBe(10);
});

test('a parser with polls parses its own source as before', () => {
  const source = readFileSync(createRequire(import.meta.url).resolve('acorn'), 'utf8');
  const call = `;acorn.parse(${JSON.stringify(source)}, { ecmaVersion: 2020 })`;
  const instrumented = insertPolls(source);
  expect(run(instrumented + call).value).toBe(run(source + call).value);
  expect(instrumented).not.toBe(source);
  expect(removePolls(instrumented)).toBe(source);
});

test.each([
  'for (;;',
  `for (;;) "${pollName}();"`,
  String.raw`const lull\u0024poll = 1; for (;;);`,
  String.raw`let lull\u0024pollFuel = 5; while (lull\u0024pollFuel--);`,
])('%s is left alone', (source) => {
  expect(insertPolls(source)).toBe(source);
});

test('a function shows the text that its author wrote', () => {
  const text = 'function sum(n) { let s = 0; while (n) s += n--; return [s].map((x) => x) }';
  const [sum, prototype] = runInNewContext(insertPolls(`[${text}, Function.prototype]`));
  const native = String(prototype.toString);
  hidePollsInFunctions(prototype);
  expect([String(sum), String(prototype.toString)]).toEqual([text, native]);
});

test("showing a function leaves the last match, and ignores the job's changes to built-ins", () => {
  const source = insertPolls('() => { for (;;); }');
  const replaceAll = vi.spyOn(String.prototype, 'replaceAll').mockReturnValue('');
  /(a)/.test('a');
  const seen = [removePolls(source), RegExp.$1];
  replaceAll.mockRestore();
  expect(seen).toEqual(['() => { for (;;); }', 'a']);
});

test('a stack trace has the original columns', () => {
  const source = `const f = (n) => { for (let i = 0; i < n; i++) g(i); n.a.b }, g = () => 0;\r
    try { [1].map((n) => f(n)) } catch (error) { error.stack }`;
  const framesOf = (code: string) =>
    (JSON.parse(run(code).value) as string).split('\n').slice(0, 5).join('\n');
  const instrumented = insertPolls(source);
  const error = { index: 0, name: '', message: '', stack: framesOf(instrumented) };
  expect(error.stack).not.toBe(framesOf(source));
  expect(hidePollsInError(error, instrumented).stack).toBe(framesOf(source));
});
