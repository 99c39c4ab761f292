import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, expectTypeOf, test } from 'vitest';
import type { Task } from '../api/types.ts';
import type { ItemError } from '../sdk/errors.ts';
import { RunningNetwork } from './testing/running-network.ts';

const folder = await mkdtemp(join(tmpdir(), 'lull-modules-'));
afterAll(() => rm(folder, { recursive: true }));
const urlOf = (name: string) => pathToFileURL(join(folder, name));

for (const [name, text] of Object.entries({
  'node_modules/twice/index.js': 'module.exports = (n) => 2 * n;',
  'double.ts': `import twice from 'twice';
export default (n: number) => {
  if (n < 0) throw new RangeError('negative');
  return twice(n);
};`,
  'label.mjs': `export default async (a, b, task) => a + b + (await task.text('unit'));`,
  'size.ts': 'export default (metres: number, inFeet?: boolean) => (inFeet ? 3 * metres : metres);',
  'size.mjs': 'export default (metres, inFeet) => (inFeet ? 3 * metres : metres);',
  'again.ts': `export { default, default as size } from './size.ts';`,
  'size.cjs': 'module.exports = (metres, inFeet) => (inFeet ? 3 * metres : metres);',
  'math.cjs': 'module.exports = { add: (a, b) => a + b, multiply: (a, b = 2) => a * b, pi: 3 };',
  'place.ts': 'export const place = (n: number, where: { index: number }) => n + where.index;',
  'passes.ts': `import { place } from './place.ts'; export default (n, t) => place(n, t);`,
  'sensor.ts': `class Empty extends RangeError { code = 'E_EMPTY'; index = 'own'; }
export default (_: unknown) => {
  throw new Empty('no data', { cause: new AggregateError([new TypeError('offline')], 'all') });
};`,
  'dice.cjs': `const twice = require('twice');
let seed = 1;
module.exports = () => twice((seed = (seed * 48271) % 65537));`,
  'node_modules/seedrandom/index.js': 'module.exports = () => Math.random;',
  'node_modules/long/index.js': `module.exports = (n) => n + '${'-'.repeat(300_000)}'.length;`,
  'node_modules/pivot/index.js': `let seed = 1;
export const sorted = (list) => ((seed = (seed * 48271) % 65537), list.toSorted());`,
  'draws.mjs': `import make from 'seedrandom'; import long from 'long';
const next = make('a');
export default () => long(next());`,
  'draws.cjs': `const next = require('seedrandom')('a'); exports.draw = () => next();`,
  'rolls.cjs': `const roll = require('./dice.cjs'); module.exports = () => roll() + 1;`,
  'sorts.mjs': `import { sorted } from 'pivot'; export default (list) => sorted(list);`,
  'typo.ts': `import twice from 'twiec'; export default twice;`,
})) {
  await mkdir(dirname(join(folder, name)), { recursive: true });
  await writeFile(join(folder, name), text);
}

type Double = (n: number) => number;
const connect = async () => (await RunningNetwork.open('modules', 1)).inNode();

test('map and submit bundle a module, keep its types, and map its stack traces', async () => {
  const net = await connect();
  const job = net.map<Double>(urlOf('double.ts'), [1, 2]);
  expectTypeOf(job.values).returns.resolves.toEqualTypeOf<number[]>();
  expect([job.name, await job.values()]).toEqual(['double.ts', [2, 4]]);
  const failing = await net.submit<Double>({ code: urlOf('double.ts'), inputs: [-1] });
  expect(await failing.results()).toMatchObject([
    { error: { stack: expect.stringContaining('double.ts:3:') } },
  ]);
});

test("a wrapped module gets the call's arguments, then the task", async () => {
  const net = await connect();
  type Label = (a: number, b: number, task: Task) => Promise<string>;
  const label = net.wrap<Label>(urlOf('label.mjs'), { shared: { unit: ' m' } });
  expectTypeOf(label).parameters.toEqualTypeOf<[a: number, b: number]>();
  expect(await Promise.all([label(1, 2), label(3, 4)])).toEqual(['3 m', '7 m']);
});

test.each([
  [urlOf('typo.ts'), 'typo.ts imports "twiec", which is not installed'],
  [urlOf('dice.cjs'), '`seed` is a generator with a fixed seed'],
  [urlOf('rolls.cjs'), '`seed` is a generator with a fixed seed'],
  [urlOf('draws.mjs'), '`next` is a generator with a fixed seed'],
  [urlOf('none.ts'), 'none.ts cannot be read'],
  [new URL('https://example.invalid/job.js'), 'A module must be a file'],
])('a module that cannot work is refused before the upload: %#', async (url, message) => {
  const net = await connect();
  const refusal = { code: 'bad-input', message: expect.stringContaining(message) };
  await expect(net.map(url, [1]).ready).rejects.toMatchObject(refusal);
  await expect(net.wrap(url)(1)).rejects.toMatchObject(refusal);
  expect(net.jobs()).toEqual([]);
});

test('a generator is refused behind a name that CommonJS exports, but not in a package', async () => {
  const net = await connect();
  await expect(net.map(urlOf('draws.cjs'), [1], { export: 'draw' }).ready).rejects.toThrow(
    '`next`',
  );
  expect(await net.map(urlOf('sorts.mjs'), [[2, 1]]).values()).toEqual([[1, 2]]);
});

test('a parameter that is not meant for the task does not get it, however it is exported', async () => {
  const net = await connect();
  const size = (metres: number, inFeet?: unknown) => (inFeet ? 3 * metres : metres);
  for (const job of [
    ...['size.ts', 'size.mjs', 'again.ts', 'size.cjs'].map((name) => net.map(urlOf(name), [1])),
    net.map(urlOf('again.ts'), [1], { export: 'size' }),
    net.map(`export default ${String(size)}`, [1]),
    net.map(size, [1]),
  ])
    expect(await job.values()).toEqual([1]);
  expect(await net.map(urlOf('passes.ts'), [5, 5]).values()).toEqual([5, 6]);
  expect(await net.wrap((...numbers: number[]) => numbers.length)(1, 2, 3)).toBe(3);
});

test('a named export is called with any number of arguments', async () => {
  const net = await connect();
  const multiply = net.wrap(urlOf('math.cjs'), { export: 'multiply' });
  expect([await multiply(3, 4), net.jobs()[0]!.name]).toEqual([12, 'math.cjs#multiply']);
  expect(await multiply(3)).toBe(6);
  expect(await net.map(urlOf('place.ts'), [5, 5], { export: 'place' }).values()).toEqual([5, 6]);
});

test('a missing export is refused with those that exist', async () => {
  const net = await connect();
  await expect(net.wrap(urlOf('math.cjs'), { export: 'pi' })()).rejects.toThrow(
    'math.cjs exports no function "pi". It exports "add", "multiply".',
  );
  await expect(net.map(urlOf('again.ts'), [1], { export: 'area' }).ready).rejects.toThrow(/"size"/);
  await expect(net.map(() => 1, [1], { export: 'size' } as object).ready).rejects.toThrow(
    'URL of a module',
  );
  expect(net.jobs()).toEqual([]);
});

test('a rejection has the fields of the error, and the error itself with mapped causes', async () => {
  const net = await connect();
  const error = (await net
    .wrap(urlOf('sensor.ts'))(1)
    .catch((reason: unknown) => reason)) as ItemError;
  expect(error).toMatchObject({ name: 'ItemError', code: 'E_EMPTY', index: 0 });
  expect(error.cause).toMatchObject({ index: 'own', input: [1], cause: { message: 'all' } });
  expect(error.thrown).toBeInstanceOf(RangeError);
  expect(Object.entries(error.thrown).flat()).toEqual(['code', 'E_EMPTY', 'index', 'own']);
  const [inner] = (error.thrown.cause as AggregateError).errors as Error[];
  expect(inner).toBeInstanceOf(TypeError);
  expect(inner!.stack).toContain('sensor.ts:3:');
});
