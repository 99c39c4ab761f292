import { expect, test } from 'vitest';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';
import { portableMath, powerName, providePortableMath } from './portable-math.ts';
import { replacePowers } from './replace-powers.ts';
import { unsignNaNs } from './unsign-nans.ts';

const dice = seededRandom('math');
const centred = () => dice.fraction() - 0.5;
const draws = [
  () => 2 * centred(),
  () => 20 * centred(),
  () => 1_500 * centred(),
  () => centred() * 10 ** (40 * centred()),
  () => centred() * 10 ** (630 * centred() - 8),
  () => Math.round(60 * centred()),
  () => 1 + centred() * 10 ** (-16 * dice.fraction()),
  () => (Math.round(10 ** (9 * dice.fraction())) * Math.PI) / 2,
];
const special = [
  0,
  0.5,
  1,
  2,
  3,
  710.4,
  1_075,
  Number.MIN_VALUE,
  Number.MAX_VALUE,
  Infinity,
  NaN,
].flatMap((x) => [x, -x]);
const pairs = [
  ...special.flatMap((x) => special.map((y) => [x, y] as const)),
  ...draws.flatMap((x) =>
    draws.flatMap((y) => Array.from({ length: 40 }, () => [x(), y()] as const)),
  ),
];

const isClose = (a: number, b: number) =>
  Object.is(a, b) ||
  (a !== b &&
    Math.abs(a - b) <= Math.max(Number.MIN_VALUE, 2 * Number.EPSILON * Math.abs(a)) &&
    Number.isFinite(a));

test.each(Object.keys(portableMath) as (keyof typeof portableMath)[])(
  "%s is within the last digit of the engine's own",
  (name) => {
    const [own, portable]: ((x: number, y: number) => number)[] = [Math[name], portableMath[name]];
    expect(pairs.filter(([x, y]) => !isClose(portable!(x, y), own!(x, y)))).toEqual([]);
  },
);

test('results that a double can hold are exact', () => {
  const { pow, cbrt, log2, log10, hypot } = portableMath;
  for (let base = 2n; base < 50n; base++)
    for (let k = 0n; base ** k < 2n ** 53n; k++)
      expect(pow(Number(base), Number(k))).toBe(Number(base ** k));
  expect([cbrt(-27), log2('1024'), log10(1e15), hypot(3, 4), hypot()]).toEqual([-3, 10, 15, 5, 0]);
});

test.each([
  'return(2)**3**2 + (-2) /* ** */ ** (1, 3)',
  'let x = 3; x **= x **= 2; return x',
  'const a = [{ b: 2 }, 3]; let i = 0; a[i + 0]\n.b **= 3; return [a, i++**2, i]',
  'return `${2n ** 70n} ** ${"3" ** [2]}`',
  'return new (class { #x = 3; y = this.#x **= 2 })().y',
])('a replaced power means the same: %s', async (body) => {
  const scope = { Math: {} as Math };
  providePortableMath(scope);
  const code = `export default (${powerName}) => { ${body} }`;
  const run = async (source: string): Promise<unknown> => {
    const url = `data:text/javascript,${encodeURIComponent(source)}`;
    const module = (await import(/* @vite-ignore */ url)) as { default(power: unknown): unknown };
    return module.default(Reflect.get(scope, powerName));
  };
  const replaced = replacePowers(code);
  expect(await run(replaced)).toEqual(await run(code));
  expect(replaced.replaceAll(/\/\* \*\* \*\/|\} \*\* \$/g, '')).not.toContain('**');
  expect(replaced.split('\n')).toHaveLength(code.split('\n').length);
});

test('a target with a side effect is evaluated once, and broken code is left to the browser', () => {
  for (const code of ['a[i++] **= 2', 'a ** ']) expect(replacePowers(code)).toBe(code);
});

test('the sign of a computed NaN does not reach a result, and nothing else changes', () => {
  const resultWith = (sign: number) => {
    const doubles = new Float64Array(Uint32Array.of(0, sign + 0x7ff80000, 7, 0xfff80000).buffer);
    const singles = new Float32Array(Uint32Array.of(sign + 0x7fc00000, 0xff800000).buffer);
    return encodeValue([
      doubles[0],
      new Map([[1, { doubles, singles }]]),
      Uint32Array.of(0, 0xfff80000),
      -1,
    ]);
  };
  const signed = resultWith(2 ** 31);
  expect(signed).not.toEqual(resultWith(0));
  unsignNaNs(signed);
  expect(signed).toEqual(resultWith(0));
  expect(decodeValue(signed)).toContainEqual(Uint32Array.of(0, 0xfff80000));
});
