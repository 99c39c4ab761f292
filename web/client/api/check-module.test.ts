import { transformSync } from 'esbuild';
import { describe, expect, it } from 'vitest';
import { checkModule, type FunctionRole } from './check-module.ts';

const size = '(metres, inFeet) => (inFeet ? metres * 3.28 : metres)';
const moduleOf = (code: string) => (/\bexport\b/.test(code) ? code : `export default ${code}`);

function outcomeOf(code: string, role: FunctionRole = 'item'): string {
  const { refusals, taskPositions } = checkModule(moduleOf(code), role);
  return refusals[0] ?? (taskPositions?.length === 0 ? 'withheld' : 'passed');
}
const minified = (code: string) =>
  transformSync(moduleOf(code), { minify: true, format: 'esm' }).code;

describe('the task', () => {
  it.each([
    size,
    'function gross(price, vat = 0.2) { return price * (1 + vat); }',
    'function (price, vat) { if (vat === void 0) vat = 0.2; return price * (1 + vat); }',
    'function (n) { var by = arguments.length > 1 && arguments[1] !== undefined ? arguments[1] : 2; return n * by; }',
    `const helper = (a, b) => b.index, size = ${size}; export { size as default };`,
    `const make = () => { return ${size}; }; export default make();`,
    `const timed = (f) => (...all) => f(...all); export default timed(${size});`,
    `const size = ${size}; export default (n, feet) => size(n, feet);`,
    `(${size}).bind(null)`,
    '(n, options = {}) => (options.log ? Math.log(n) : n)',
    '(n, options) => n * (options?.scale ?? 1)',
    '(n, { log = false } = {}) => (log ? Math.log(n) : n)',
    '(n, { text } = {}) => text + n',
    '(n, rng = Math) => n * rng.random()',
    '(n, seen = new Set()) => seen.add(n).size',
    '(n, by = -1) => n * by',
    'function depth(node, level) { level ??= 0; return node ? depth(node.next, level + 1) : level; }',
    "(name, task = 'none') => name + task",
    '(...all) => all.length',
    'parseInt',
    'Math.max',
  ])('is withheld from %s', (code) => {
    expect([outcomeOf(code), outcomeOf(minified(code))]).toEqual(['withheld', 'withheld']);
  });

  it.each([
    '(n) => n',
    '(n, t) => t?.args ?? n',
    '(n, t) => t.index % 2 ? n : t.random()',
    '(n, { args, scale = 2 }) => n * args * scale',
    '(n, { args = {}, restored = 0, log = () => {} } = {}) => n',
    '(n, { log, random }) => { if (log) log(n); return [1, 2].map(random); }',
    '(n, { random = Math.random } = {}) => n * random()',
    '(n, context = {}) => { context.progress?.(1); return n; }',
    'function run(n, { random }) { return random(); } export default (n, t) => run(n, t);',
    'const lib = { run(n, c) { c.log(n); } }; export default (n, ctx) => lib.run(n, ctx);',
    'class A { constructor(c) { this.c = c; } f() { this.c.log(); } } export default (n, t) => new A(t).f();',
    'let current; const draw = () => current.random(); export default (n, t) => ((current = t), draw());',
    'function timed(f) { return function () { return f.apply(this, arguments); }; } export default timed((n, t) => t.index);',
    'const memo = (f) => function () { const all = arguments; return f.apply(this, all); }; export default memo((n, t) => t.args);',
    '((by, n, t) => by * t.index).bind(null, 2)',
    '(...all) => all[0] + all[1].index',
    'const load = () => ({}); exports.default = (a, b) => a + b; exports.default = (n, t) => t.index; export default load().default;',
  ])('is passed to %s', (code) => {
    expect([outcomeOf(code), outcomeOf(minified(code))]).toEqual(['passed', 'passed']);
  });

  it.each(['(n, task) => Object.keys(task)', '(n, task = { index: 0 }) => task.index', '(n, 1'])(
    'is passed to %s',
    (code) => expect(outcomeOf(code)).toBe('passed'),
  );

  it.each([
    ['(x, index) => x * index', '`index`'],
    ['(x, i) => (i ? x : 0)', '`i`'],
    ['(n, digits) => n.toFixed(digits)', '`digits`'],
    ['(n, { index = 7 } = {}) => n + index', '`{ index }`'],
    ['(n, options = {}) => n + (options.index ?? 7)', '`options`'],
    ['(n, { random = () => 0.5 } = {}) => n * random()', '`{ random }`'],
    ['(n, { scale }) => n * scale', '`{ scale }`'],
    ['(n, where = { index: 0 }) => where.index', '`where`'],
    ['(n, by = 2, task) => n * by * task.index', '`task` is in the wrong place'],
  ])('makes %s doubtful', (code, name) => {
    expect(outcomeOf(code)).toContain(name);
  });

  it('follows both results of a comparator', () => {
    expect(outcomeOf('(a, b) => a === b', 'compare')).toBe('passed');
    expect(outcomeOf('(a, b, most = 1e-9) => a - b < most', 'compare')).toBe('withheld');
  });

  it.each([
    ['(a, b = 2, task) => a * b * task.index', [2]],
    ['(a, b) => a + b', []],
    ['(...numbers) => numbers.length', []],
  ])('has its own place in the wrapped %s', (fn, positions) => {
    const code = `const call = ${fn}; export default (given, task) => call(...given, task);`;
    expect(checkModule(code, 'call')).toEqual({ refusals: [], taskPositions: positions });
  });

  it('is decided for the named export, or for the function with the given text', () => {
    const source = `export default [${size}][0]; export const size = (n, by = 2) => n * by;`;
    for (const called of [{ exportName: 'size' }, { text: size }, { text: String(Math.max) }])
      expect(checkModule(source, 'item', called).taskPositions).toEqual([]);
  });
});

describe('a generator with a fixed seed', () => {
  const lcg = 'const make = (s) => () => (s = (s * 48271) % 2147483647);';
  const draws = 'export default () => rng();';
  const required = (exporting: string) =>
    `var require_dice = __commonJSMin((exports, module) => { let s = 1; const next = () => (s = (s * 75) % 7), seed = (to) => (s = to); ${exporting}; });`;

  it.each([
    `const rng = mulberry32(42); ${draws}`,
    `${lcg} const SEED = 7, next = make(SEED); const die = () => next() % 6; export default () => die();`,
    'var draw = (0, lib.seedrandom)("x"); export default () => draw();',
    'const twister = new MersenneTwister(1); export default () => twister.random();',
    'const normal = d3.randomNormal.source(d3.randomLcg(0.5))(0, 1); export default () => normal();',
    'const rng = alea(1), normal = gaussian(rng); export default () => normal();',
    'const rng = alea(1); export default (list) => shuffle(list, rng);',
    'class Die { constructor(s) { this.s = s; } roll() { return (this.s = (this.s * 75) % 65537); } } const die = new Die(1); export default () => die.roll();',
    'let rng; export default (n, task) => (rng ??= alea(task.args.seed))();',
    'let seed = 1; export default () => Math.sin(seed++);',
    'let x = 1; function next() { x ^= x << 13; return x; } export default () => next();',
    'let rng; export default () => { rng ??= mulberry32(42); return rng(); };',
    'let rng; export default () => { if (!rng) rng = seedrandom("x"); return rng(); };',
    'export default () => (globalThis.rng ??= mulberry32(42))();',
    'Math.random = sfc32(1, 2, 3, 4); export default () => Math.random();',
    'faker.seed(7); export default () => faker.person.name();',
    `${required('module.exports = next')} const rng = require_dice(); ${draws}`,
    `${required('exports.rng = next')} const { rng } = require_dice(); ${draws}`,
    `${required('module.exports = { next }')} const dice = require_dice(); export default () => dice.next();`,
    'import make from "seedrandom"; const next = make("a"); export default () => next();',
    'import sr from "seedrandom"; sr("a", { global: true }); export default () => Math.random();',
    'import { randomLcg as make } from "d3"; const next = make(1); export default () => next();',
    'const lib = __require("random-seed"), g = lib.create(1); export default () => g.range(6);',
    'const make = () => { const rng = alea(1); return () => rng(); }; export default make();',
  ])('is refused in %s', (code) => {
    expect(outcomeOf(code)).toContain('is a generator with a fixed seed');
  });

  it('is found by its arithmetic in minified code', () => {
    expect(outcomeOf(minified(`${lcg} const rng = make(42); ${draws}`))).toContain('fixed seed');
  });

  it.each([
    'export default (n) => { const rng = mulberry32(42 + n); return rng(); };',
    `const rng = mulberry32(Math.random() * 2 ** 32); ${draws}`,
    `${lcg} const rng = make(Date.now()); ${draws}`,
    `${lcg} const rng = make(1), table = Array.from({ length: 9 }, () => rng()); export default (n) => table[n];`,
    'const rng = alea(1); function build() { return [rng()]; } const table = build(); export default (n) => table[n];',
    'function fill(s) { const next = () => (s = (s * 75) % 7); return [next()]; } const table = fill(1); export default (n) => table[n];',
    'let grandTotal = 0; export default (n) => { grandTotal += n; return n; }; // rng',
    'const noise = createNoise2D(alea("x")); export default (n) => noise(n, 0);',
    'const randomPoints = makeRandomPoints(100); export default (n) => randomPoints.map((p) => p * n);',
    'let seed = 1; const next = () => (seed = (seed * 16807) % 7); export default (n) => { seed = n; return next(); };',
    'let rng = alea(1); export default (n) => { rng = alea(n); return rng(); };',
    'faker.seed(7); export default (n) => { faker.seed(n); return faker.person.name(); };',
    'let seed = 42; export default (n) => mulberry32(seed + n)();',
    'let calls = 0, table; export default (n) => (calls++, (table ??= primes(1000))[n] * 3 % 7);',
    `const rng = mulberry32(42); export const allowRandomAtLoad = true; ${draws}`,
    `${required('module.exports = { next, seed }')} const dice = require_dice(); export default (n) => (dice.seed(n), dice.next());`,
    `${required('module.exports = { next, half: (n) => n / 2 }')} const dice = require_dice(); export default (n) => dice.half(n);`,
    `import { randomNormal } from "d3"; const rng = randomNormal(0, 1); ${draws}`,
    `import random from "random"; const rng = random.uniform(1, 6); ${draws}`,
    'import sr from "seedrandom"; sr(1, { global: true }); export default (n) => (sr(n, { global: true }), Math.random());',
  ])('is accepted in %s', (code) => {
    expect(outcomeOf(code)).toBe('passed');
  });
});
