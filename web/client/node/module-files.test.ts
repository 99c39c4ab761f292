import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, expectTypeOf, test } from 'vitest';
import type { Task } from '../api/types.ts';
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
  [urlOf('none.ts'), 'none.ts cannot be read'],
  [new URL('https://example.invalid/job.js'), 'A module must be a file'],
])('a module that cannot work is refused before the upload: %#', async (url, message) => {
  const net = await connect();
  const refusal = { code: 'bad-input', message: expect.stringContaining(message) };
  await expect(net.map(url, [1]).ready).rejects.toMatchObject(refusal);
  await expect(net.wrap(url)(1)).rejects.toMatchObject(refusal);
  expect(net.jobs()).toEqual([]);
});
