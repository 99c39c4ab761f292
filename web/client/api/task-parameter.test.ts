import { expect, it } from 'vitest';
import { taskParameterWarnings } from './task-parameter.ts';

const size = '(metres, inFeet) => (inFeet ? metres * 3.28 : metres)';

it.each([
  [`export default ${size}`, '`inFeet`'],
  ['export default function gross(price, vat = 0.2) { return price * (1 + vat); }', '`vat`'],
  [`const helper = (a, b) => b.index, size = ${size}; export { size as default };`, '`inFeet`'],
  [`let size; size = ${size}; const job = size; export default job;`, '`inFeet`'],
  [`const make = () => { return ${size}; }; export default make();`, '`inFeet`'],
  [`const timed = (f) => (...all) => f(...all); export default timed(${size});`, '`inFeet`'],
  [`const size = ${size}, at = (m) => m.index; export default (n, feet) => size(n, feet);`, 'feet'],
  ['export default (n, options = {}) => (options.log ? n : n * options.scale)', '`options`'],
  ['export default (n, { log = false } = {}) => (log ? Math.log(n) : n)', '`{ log }`'],
  ['export default (n, { index = 7 } = {}) => n + index', '`{ index }`'],
  [`export default (${size}).bind(null)`, 'bound'],
  ["export default (name, task = 'none') => name + task", '`task`'],
  ['export default (n, digits) => n.toFixed(digits)', '`digits`'],
])('warns of %s', (source, name) => {
  expect(taskParameterWarnings(source)).toEqual([expect.stringContaining(name)]);
});

it.each([
  `const size = ${size}; export default (metres) => size(metres);`,
  'export default (n, task) => Object.keys(task)',
  'export default (n, t) => t?.args ?? n',
  'export default (n, { args = {}, restored = 0, log = () => {} }) => n',
  'function run(n, { random }) { return random(); } export default (n, t) => run(n, t);',
  'const lib = { run(n, c) { c.log(n); } }; export default (n, ctx) => lib.run(n, ctx);',
  'class A { constructor(c) { this.c = c; } f() { this.c.log(); } } export default (n, t) => new A(t).f();',
  'let current; const draw = () => current.random(); export default (n, t) => ((current = t), draw());',
  'const f = ({ ctx }) => ctx.index; export default (n, ctx) => f({ ctx });',
  'function timed(f) { return function () { return f.apply(this, arguments); }; } export default timed((n, t) => t.index);',
  'const f = (a, b, t) => b.size; export default (all, task) => f(...all, task);',
  'const loop = (...all) => loop(...all); export default loop;',
  'export default (n, 1',
])('does not warn of %s', (source) => {
  expect(taskParameterWarnings(source)).toEqual([]);
});

it('looks at the named export, and at the position of the task', () => {
  const source = `export default (n) => n; export const size = ${size};`;
  expect(taskParameterWarnings(source, { exportName: 'size' })).toHaveLength(1);
  expect(taskParameterWarnings(source, { exportName: 'size', taskAt: 2 })).toEqual([]);
});

it('finds the function by its text where the exports do not show it', () => {
  const source = `export default [${size}][0];`;
  expect(taskParameterWarnings(source, { text: size })).toHaveLength(1);
});

it('says that it cannot check a function without source', () => {
  expect(taskParameterWarnings('export default Math.max', { text: String(Math.max) })).toEqual([
    expect.stringContaining('built in'),
  ]);
});
