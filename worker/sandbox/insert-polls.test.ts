import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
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
  'class A { static of(n) { return n && 1 + this.of(n - 1) } } A.of(100)',
])('%s gives the same result, and polls', (source) => {
  const instrumented = insertPolls(source);
  const { value, polls } = run(instrumented);
  expect(value).toBe(run(source).value);
  expect(polls).toBeGreaterThanOrEqual(30);
  expect(removePolls(instrumented)).toBe(source);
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

test.each(['for (;;', `for (;;) "${pollName}();"`])('%s is left alone', (source) => {
  expect(insertPolls(source)).toBe(source);
});

test('a function shows the text that its author wrote', () => {
  const text = 'function sum(n) { let s = 0; while (n) s += n--; return [s].map((x) => x) }';
  const [sum, prototype] = runInNewContext(insertPolls(`[${text}, Function.prototype]`));
  const native = String(prototype.toString);
  hidePollsInFunctions(prototype);
  expect([String(sum), String(prototype.toString)]).toEqual([text, native]);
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
