// Transpilers define their helpers at the top of a file, so a function's source lacks them. These
// replace the common ones with the syntax that they stand for, which every donor has.
import type { Identifier } from 'acorn';
import { isFunction, type ParsedModule } from '../../../data/text/code/parsed-module.ts';

export const setName =
  '(fn, value) => Object.defineProperty(fn, "name", { value, configurable: true })';

const runGenerator =
  'async (steps) => { let step = steps.next(); while (!step.done) { let value; ' +
  'try { value = await step.value; } catch (error) { step = steps.throw(error); continue; } ' +
  'step = steps.next(value); } return step.value; }';

/** esbuild and tsc use `__camelCase`, Babel `_camelCase`, and swc `_snake_case`. */
const helpers: readonly (readonly [names: string, source: string])[] = [
  ['__name', setName],
  ['__pow', 'Math.pow'],
  ['__assign _extends', 'Object.assign'],
  [
    '__spreadValues _object_spread',
    '(to, ...all) => all.reduce((_, from) => Object.defineProperties(to, Object.getOwnPropertyDescriptors({ ...from })), to)',
  ],
  [
    '__spreadProps _object_spread_props',
    '(to, from) => Object.defineProperties(to, Object.getOwnPropertyDescriptors(from))',
  ],
  [
    // Babel alternates spread values and literal properties.
    '_objectSpread',
    '(to, ...all) => all.reduce((_, from, i) => Object.defineProperties(to, Object.getOwnPropertyDescriptors(i % 2 ? from : { ...from })), to)',
  ],
  [
    '__objRest __rest _objectWithoutProperties _object_without_properties',
    '(from, keys) => { const rest = { ...from }; for (const key of keys) delete rest[key]; return rest; }',
  ],
  [
    '__publicField _defineProperty _define_property',
    '(to, key, value) => Object.defineProperty(to, key, { value, enumerable: true, configurable: true, writable: true })',
  ],
  ['__async', `async (self, args, body) => (${runGenerator})(body.apply(self, args))`],
  ['__awaiter', `async (self, args, _, body) => (${runGenerator})(body.apply(self, args))`],
  [
    '_asyncToGenerator _async_to_generator',
    `(body) => async function (...args) { return (${runGenerator})(body.apply(this, args)); }`,
  ],
  ['_typeof _type_of', '(value) => typeof value'],
  ['_instanceof', '(value, type) => value instanceof type'],
  ['_toConsumableArray _to_consumable_array', '(values) => [...values]'],
  [
    '_slicedToArray _sliced_to_array',
    '(values, max) => { const first = []; if (max > 0) for (const value of values) if (first.push(value) === max) break; return first; }',
  ],
];
const sourceByName = new Map(
  helpers.flatMap(([names, source]) => names.split(' ').map((name) => [name, source] as const)),
);

/** Istanbul (nyc, Jest, Vitest) counts statements, functions and branches: `cov_1x2y().s[0]++`. */
const counters =
  '((counts) => () => counts)({ s: [], f: [], b: new Proxy({}, { get: () => [] }) })';

/** The source of the helper that a free name stands for, if it is a known one. */
export function helperSourceOf(
  module: ParsedModule,
  name: string,
  uses: readonly Identifier[],
): string | undefined {
  const calls = uses.map((use) => callOf(module, use));
  if (!calls.every((call) => call !== undefined)) return undefined;
  if (name.startsWith('cov_') && calls.every((call) => /^[sfb]$/.test(module.memberOf(call) ?? '')))
    return counters;
  // Bundlers number the names that collide.
  return sourceByName.get(name.replace(/\$?\d+$/, ''));
}

/** Whether a name is used only as a minified `__name` would be: `o(() => {}, "square")`. */
export const resemblesSetName = (
  module: ParsedModule,
  name: string,
  uses: readonly Identifier[],
): boolean =>
  name.length <= 3 &&
  uses.every((use) => {
    const [named, label, ...more] = callOf(module, use)?.arguments ?? [];
    if (named === undefined || label?.type !== 'Literal' || more.length > 0) return false;
    if (typeof label.value !== 'string') return false;
    if (named.type === 'ThisExpression')
      return module.ancestorsOf(named).some(({ type }) => type === 'StaticBlock');
    if (named.type === 'Identifier')
      return module.nodes.some(
        (node) => node.type === 'FunctionDeclaration' && node.id?.name === named.name,
      );
    return isFunction(named) || named.type === 'ClassExpression';
  });

function callOf(module: ParsedModule, callee: Identifier) {
  const parent = module.parentOf(callee);
  return parent?.type === 'CallExpression' && parent.callee === callee ? parent : undefined;
}
