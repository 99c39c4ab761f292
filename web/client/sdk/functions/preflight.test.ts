// Sends functions as people and transpilers write them, and runs the module that donors would get.
import { runInNewContext, runInThisContext } from 'node:vm';
import { transformSync, type TransformOptions } from 'esbuild';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { outerNamesOf } from '../../node/outer-names.ts';
import { linkedAppCode } from '../apps/serialize-app-code.ts';
import { moduleSourceOf } from './serialize-function.ts';
import { lazyAnalyzer } from './lazy-analyzer.ts';
import { Preflight } from './preflight.ts';

type Fn = (...args: unknown[]) => unknown;

let warnings: string[];
beforeEach(() => {
  warnings = [];
  vi.spyOn(console, 'warn').mockImplementation((message: string) => void warnings.push(message));
});
afterEach(() => vi.restoreAllMocks());

function functionOf(source: string, options?: TransformOptions): Fn {
  const script = `const offset = 5, escape = String; submit(${source});`;
  const code = options === undefined ? script : transformSync(script, options).code;
  return runInThisContext(
    `{ let fn; const submit = (given) => (fn = given); (() => { ${code} })(); fn }`,
  ) as Fn;
}

/** The value of the item 2, in a scope without the caller's variables. */
async function valueOf(
  fn: Fn,
  preflight = new Preflight(lazyAnalyzer, outerNamesOf),
): Promise<unknown> {
  const code = await preflight.link(moduleSourceOf(fn), [fn], 'item');
  return (runInNewContext(code.replace('export default ', '')) as Fn)(2, { index: 0, args: 3 });
}

describe('transpiled functions', () => {
  const named = [
    '(n) => { const square = (x) => x * x; return [square(n), square.name]; }',
    '(n) => { function twice(x) { return 2 * x; } class Box { v = twice(n); } return [new Box().v, Box.name]; }',
  ];
  const lowered = [
    '(n) => { const { a, ...rest } = { ...{ a: n, c: 1 }, b: n ** 3 }; return [a, rest]; }',
    'async function (n) { try { await Promise.reject(n); } catch (e) { return e + (await n); } }',
  ];

  it.each([...named, ...lowered])('give the same value: %s', async (source) => {
    for (const target of ['esnext', 'es2015'])
      expect(await valueOf(functionOf(source, { keepNames: true, target }))).toEqual(
        await functionOf(source)(2),
      );
    expect(warnings).toEqual([]);
  });

  it.each(named)('give it when minified, and state the assumption: %s', async (source) => {
    const fn = functionOf(source, { keepNames: true, minify: true, format: 'iife' });
    expect(await valueOf(fn)).toEqual(functionOf(source)(2));
    expect(warnings).toEqual([expect.stringContaining('keepNames')]);
  });

  it.each([
    ['tsc', '(n) => __awaiter(this, void 0, void 0, function* () { return 2 * (yield n); })'],
    [
      'Babel',
      '(n) => _objectSpread(_objectSpread({}, { a: n }), {}, { get b() { return this.a * 2; } }).b',
    ],
    [
      'swc',
      '(n) => _async_to_generator(function* () { return _sliced_to_array(new Set([n, 4]), 2)[1]; })()',
    ],
    [
      'Istanbul',
      '(n) => { cov_1a().f[0]++; cov_1a().s[1]++; return n && (cov_1a().b[0][1]++, 4); }',
    ],
  ])("run with %s's helpers", async (_, source) => {
    expect(await valueOf(functionOf(source))).toBe(4);
    expect(warnings).toEqual([]);
  });
});

it.each([
  ['(n) => n + offset', /`offset`.*`args`/],
  ['(n) => ({ n, offset })', /`offset`.*`args`/],
  ["(n) => n + (typeof offset === 'number' ? offset : 0)", /`offset`.*`args`/],
  ['(n) => { { const offset = 1; } return offset; }', /`offset`/],
  ['(n) => { for (i = 0; i < n; i++); }', /`i`, which is not declared/],
  ['(n) => Buffer.alloc(n)', /only Node.*Uint8Array/],
  ['(n) => process.env.HOME', /`process`.*`args`/],
  ["(n) => require('fs')", /imports are not sent.*Bundle/],
  ['(n) => tslib_1.__generator(n)', /tslib_1.__generator.*ES2022/],
  ['(n) => _ref.call(null, n)', /`_ref`.*ES2022/],
])('rejects %s', async (source, message) => {
  await expect(valueOf(functionOf(source))).rejects.toMatchObject({
    code: 'bad-input',
    message: expect.stringMatching(message) as string,
  });
});

it('names an import that Vitest has rewritten', async () => {
  await expect(valueOf(() => runInNewContext('1'))).rejects.toThrow(
    /runInNewContext`, but imports/,
  );
});

it.each([
  ['(n) => n > 9 ? offset : n', '`offset`'],
  ['(n) => { if (n) return n; return offset; }', '`offset`'],
  ['(n) => { try { return offset; } catch { return n; } }', '`offset`'],
  ['(n) => { const unused = () => offset; return n; }', '`offset`'],
  ['(n) => n.absent?.(offset)', '`offset`'],
  ["(n) => typeof offset === 'undefined' ? n : offset", '`offset`'],
  ['(n) => (n ||= offset)', '`offset`'],
  ["(n) => typeof LIMIT === 'number' ? LIMIT : n", '`LIMIT`'],
  ["(n) => typeof process === 'undefined'", 'only Node'],
  ['(n) => { Object.assign(globalThis, { made: n }); return made; }', '`made`'],
  ['(n) => escape(n)', 'your `escape`'],
  ['(n) => globalThis.scale * n', '`globalThis.scale`'],
  ['function (n) { return this?.scale * n; }', '`this`'],
  ["(n) => n || import('fs')", '`import()`'],
  ['Object.assign(function f(n) { return n * f.by; }, { by: 2 })', 'property `by`'],
])('runs %s, with a warning', async (source, message) => {
  await valueOf(functionOf(source));
  expect(warnings).toEqual([expect.stringContaining(message)]);
});

it.each([
  '(n, t) => n * t.args',
  '(n, t = {}) => { const { args } = t; return args; }',
  '(n, { index }) => index',
  '(n, t) => { const f = (u) => u.index; return f(t); }',
  'function fib(n) { return n < 2 ? n : fib(n - 1) + fib(n - 2); }',
  '(n) => { globalThis.cache ??= new Map(); return cache.size; }',
  '(n) => new (class { a = n; b = this.a; get() { return this.b; } })().get()',
  "(n) => '[native code]'",
])('runs %s without a warning', async (source) => {
  await valueOf(functionOf(source));
  expect(warnings).toEqual([]);
});

it('sends the function unchecked if the parser cannot be loaded', async () => {
  const preflight = new Preflight(() => Promise.reject(new Error('offline')));
  expect(await valueOf((n) => n, preflight)).toBe(2);
  expect(warnings).toEqual([expect.stringContaining('not checked')]);
});

it('rejects an app only for its onCall', async () => {
  const [good, bad] = [functionOf('(n, state) => state.n'), functionOf('() => offset')];
  const preflight = new Preflight(lazyAnalyzer);
  await expect(linkedAppCode(preflight, bad)).rejects.toThrow(/`offset`.*state/);
  await linkedAppCode(preflight, { onCall: good, restore: bad });
  expect(warnings).toEqual([expect.stringContaining('`offset`')]);
});
