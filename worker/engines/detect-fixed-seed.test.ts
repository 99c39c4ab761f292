import { expect, test } from 'vitest';
import { fixedSeedLine } from './detect-fixed-seed.ts';

test.each([
  'const rng = mulberry32(42);',
  "export const random = seedrandom('lull');",
  'var draw = (0, import_seedrandom.default)("x");',
  'const twister = new MersenneTwister(SEED);',
  'const normal = d3.randomLcg(0.5);',
  'Math.random = sfc32(1, 2, 3, 4);',
  'faker.seed(7);',
  'let seed = 1;\nconst next = () => (seed = (seed * 16807) % 2147483647);',
  'let state = 123456789;\nfunction next() {\n  state ^= state << 13;\n  return state;\n}',
])('finds %s', (code) => {
  expect(fixedSeedLine(`// A simulation.\n${code}\nexport default () => 1;`)).toBe(
    code.split('\n')[0],
  );
});

test('finds a generator whose type was erased', () => {
  expect(fixedSeedLine('const rng      = mulberry32(42);')).toBe('const rng = mulberry32(42);');
});

test.each([
  'rng ??= mulberry32(42);',
  'if (!rng) rng = seedrandom("x");',
  'if (rng === undefined) {\n    rng = new Chance(SEED);\n  }',
])('finds %s inside the function', (code) => {
  const line = fixedSeedLine(`let rng;\nexport default () => {\n  ${code}\n  return rng();\n};`);
  expect(line?.trim()).toBe(code.split('\n').slice(0, 2).at(-1)!.trim());
});

test.each([
  'let table;\nexport default (n) => (table ??= primes(1000))[n];',
  'export default (n) => {\n  const rng = mulberry32(42 + n);\n  return rng();\n};',
  'const rng = mulberry32(Math.random() * 2 ** 32);',
  'const seed = 42;',
  'let seed = 42;\nexport default (n) => mulberry32(seed + n)();',
  'const table = new Float64Array(1000);',
  'function mulberry32(seed) {',
])('accepts %s', (code) => {
  expect(fixedSeedLine(code)).toBeUndefined();
});
