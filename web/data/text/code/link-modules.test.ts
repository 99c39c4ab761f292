import { describe, expect, it } from 'vitest';
import { attachModules, withoutSourceMap, type ModuleFile } from './attached-source.ts';
import { compileModules, writtenModulesOf } from './lazy-compiler.ts';
import { withModulePlaces } from './module-places.ts';

const files = (texts: Readonly<Record<string, string>>): ModuleFile[] =>
  Object.entries(texts).map(([path, text]) => ({ path, text }));
/** Runs the bundle's default export. */
const runs = async (texts: Readonly<Record<string, string>>, item: unknown) => {
  const code = await compileModules(files(texts));
  const made = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as {
    default: (item: unknown) => unknown;
  };
  return made.default(item);
};

describe('linking modules', () => {
  it.each([
    ['./größe.js', 'größe.js'],
    ['./größe.js', 'größe.js'.normalize('NFD')],
    ['./my lib.js', 'my lib.js'],
    ['./my%20lib.js', 'my lib.js'],
    ['./100%.js', '100%.js'],
  ])('resolves %s to %s, in a folder of any name', async (specifier, name) => {
    const texts = {
      'run #1/job.js': `import { size } from '${specifier}'; export default () => size;`,
      [`run #1/${name}`]: 'export const size = 7;',
    };
    expect(await runs(texts, 0)).toBe(7);
  });

  it('supports named, default, namespace, JSON and dynamic imports', async () => {
    const texts = {
      'job.js': `import mean, { count as counted } from './lib/stats.js';
import * as text from './lib/text.js';
import units from './units.json' with { type: 'json' };
export { count } from './lib/stats.js';
export default async (line) => {
  const { shout } = await import('./lib/text.js');
  const result = shout(text.words(line).map((word) => mean([word.length, 2])).join(units.between));
  return [result, counted];
};`,
      'lib/stats.js': `export let count = 0;
export default (numbers) => { count++; return numbers.reduce((a, b) => a + b, 0) / numbers.length; };`,
      'lib/text.js': `import { end } from './end.js';
export const words = (line) => line.split(' ');
export const shout = (line) => line + end;`,
      'lib/end.js': `export const end = '!';`,
      'units.json': '{ "between": ";" }',
    };
    expect(await runs(texts, 'aa bbbb')).toEqual(['2;3!', 2]);
  });

  it('resolves TypeScript modules by any of their names', async () => {
    const texts = {
      'run.ts': `import type { Row } from './row.ts';
import { twice } from './twice.js';
import { one } from './one';
export default (row: Row): number => twice(row.n as number) + one;`,
      'twice.ts': 'export const twice = (n: number): number => 2 * n;',
      'one.ts': 'export const one = 1 satisfies number;',
      'globals.d.ts': 'export const version: string;',
      'row.ts': 'export interface Row { n: number }',
    };
    expect(await runs(texts, { n: 4 })).toBe(9);
  });

  it('leaves a module that imports nothing unchanged', async () => {
    const text = 'export default (n) => n; // as it is\n';
    expect(await compileModules(files({ 'a.mjs': text, 'b.js': "import 'fs';" }))).toBe(text);
  });

  const pair = files({
    'a.ts': "import { fail } from './b.js';\nexport default (n: number) => fail(n);",
    'b.js': '\n\nexport const fail = () => null.x;',
  });

  it('gives back the files that were used, unless they are not what runs', async () => {
    const code = await compileModules([...pair, { path: 'secret.js', text: '' }]);
    expect(await writtenModulesOf(code)).toEqual(pair);
    const forged = attachModules(withoutSourceMap(code).replace('null.x', '1'), pair);
    expect(await writtenModulesOf(forged)).toEqual([{ path: '', text: forged }]);
  });

  it('names the file and line of a place in the linked code', async () => {
    const code = await compileModules(pair);
    const line = code.split('\n').findIndex((each) => each.includes('null.x')) + 1;
    expect(withModulePlaces(`at fail (code:${line}:9)`, code)).toBe('at fail (b.js:3)');
  });

  it.each([
    [
      { 'a.js': "import _ from 'lodash'; export default _;" },
      'a.js imports lodash, which is not one of these files. In a terminal, npx lull map a.js bundles npm packages.',
    ],
    [
      { 'a.js': "import './b.js'; export default 1;" },
      'a.js imports ./b.js, which is not among the files',
    ],
    [{ 'a.js': "import './b.js';", 'b.js': 'await 1;' }, 'b.js uses await outside a function'],
    [{ 'a.ts': 'export default (n: number => n;' }, 'a.ts cannot be read as TypeScript'],
    [{ 'a.ts': 'namespace N { f(); }' }, 'Line 1, column 1: A namespace may hold only types'],
  ])('reports the problem with %j', (texts, message) =>
    expect(compileModules(files(texts as Record<string, string>))).rejects.toThrow(message),
  );
});
