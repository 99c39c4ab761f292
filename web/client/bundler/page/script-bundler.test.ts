// Tests what only a page's bundler does: it installs packages, and tries bundles in the sandbox.
import { expect, test } from 'vitest';
import type { MockNpmPackage } from '../../../../signaling/testing/mock-registry.ts';
import { siteWithRegistry } from '../../../../signaling/testing/site-with-registry.ts';
import { packagesIn, type Lock } from '../../../data/packages/npm-lock.ts';
import { trialLoad } from '../../node/bundler/trial-load.ts';
import { mapStack } from '../source-map.ts';
import { bundlerInProcess } from '../testing/bundler-in-process.ts';

const npmPackage = (id: string, code: string, manifest = {}, files = {}): MockNpmPackage => {
  const [name, version] = id.split(/(?<=.)@/) as [string, string];
  return { name, version, manifest, files: { 'index.js': code, ...files } };
};

const packages = [
  npmPackage('unit@1.0.0', 'module.exports = 1;', {}, { 'half.js': 'module.exports = 0.5;' }),
  npmPackage('unit@2.0.0', 'module.exports = 2;'),
  npmPackage(
    '@math/scale@1.0.0',
    "const unit = require('unit'); exports.scale = (n) => n * unit;",
    {
      dependencies: { unit: '^1', unused: '*', events: '*' },
    },
  ),
];

async function setUp(...more: MockNpmPackage[]) {
  const { mock, client } = await siteWithRegistry({ npm: [...packages, ...more] });
  const bundler = bundlerInProcess(client);
  const bundle = (text: string, others: Record<string, string> = {}, lock?: Lock) => {
    const all = Object.entries({ 'job.ts': text, ...others });
    const files = all.map(([path, own]) => ({ path, text: own }));
    // Like the sandbox, this reports nothing but an error.
    const load = async (code: string) => ({ thrown: (await trialLoad(code, new Map())).thrown });
    return bundler({ files, shared: {}, lock }, { trialLoad: load });
  };
  return { mock, bundle };
}

const load = (code: string) =>
  import(/* @vite-ignore */ `data:text/javascript,${encodeURIComponent(code)}`) as Promise<{
    default: (item?: unknown) => unknown;
    lullWithoutTask?: true;
  }>;
const idsIn = (lock: Lock) => packagesIn(lock).map(({ name, version }) => `${name}@${version}`);

test('only what is imported is installed, and each importer gets its own version', async () => {
  const { bundle } = await setUp();
  const { code, lock, usedFiles } = await bundle(
    `import type { Task } from 'lull';
    import { Feature } from 'geojson';
    import { scale } from '@math/scale';
    import unit from 'unit';
    import { half } from './lib/half.js';
    import { basename } from 'path';
    const ten = await Promise.resolve(10);
    export default (_?: Feature, task?: Task) => [scale(ten), unit, half, basename('a/b')];`,
    { 'lib/half.ts': "export { default as half } from 'npm:unit@1/half';", 'other.js': '' },
  );
  expect((await load(code)).default()).toEqual([10, 2, 0.5, 'b']);
  expect(idsIn(lock).toSorted()).toEqual(['@math/scale@1.0.0', 'unit@1.0.0', 'unit@2.0.0']);
  expect(usedFiles).toEqual(['job.ts', 'lib/half.ts']);
});

test('a package may import what its dependency declares, as transformers.js does', async () => {
  const code = "import '@math/scale'; export { default } from 'unit';";
  const { bundle } = await setUp(
    npmPackage('lax@1.0.0', code, { dependencies: { '@math/scale': '1' } }),
  );
  const bundled = await bundle("import unit from 'lax'; export default () => unit;");
  expect((await load(bundled.code)).default()).toBe(1);
});

test('a lock gives the same code after a release, and kept packages need no registry', async () => {
  const { mock, bundle } = await setUp();
  const text = "import unit from 'unit'; export default () => unit;";
  const first = await bundle(text);
  await mock.publish({ npm: [npmPackage('unit@3.0.0', 'module.exports = 3;')] });
  const { length } = mock.requests;
  expect(await bundle(text, {}, first.lock)).toEqual(first);
  expect(mock.requests).toHaveLength(length);
  expect(idsIn((await bundle(text)).lock)).toEqual(['unit@3.0.0']);
});

test('the large JSON that a package requires does not grow in the bundle', async () => {
  const json = JSON.stringify({ words: Array.from({ length: 20_000 }, (_, i) => [[i]]) });
  const { bundle } = await setUp(
    npmPackage(
      'lexicon@1.0.0',
      "module.exports = require('./all');",
      {},
      { 'all.json': `\uFEFF${json}` },
    ),
  );
  const { code } = await bundle("import all from 'lexicon'; export default () => all;");
  expect(JSON.stringify((await load(code)).default())).toBe(json);
  expect(code.length).toBeLessThan(1.1 * json.length);
});

test("errors and stacks name a package's file by the package and its version", async () => {
  const { bundle } = await setUp(npmPackage('@math/mean@1.0.0', 'export const mean = () => 1;'));
  await expect(bundle("import { meen } from '@math/mean'; meen();")).rejects.toThrow(
    '"meen" is not exported by "@math/mean@1.0.0/index.js".',
  );
  const { map } = await bundle("export { mean as default } from '@math/mean';");
  expect(map!.sources).toContain('@math/mean@1.0.0/index.js');
});

test('a CDN address installs its version, whose file becomes an asset', async () => {
  const { bundle } = await setUp(
    npmPackage('core@1.2.0', '', {}, { 'core.wasm': 'old' }),
    npmPackage('core@2.0.0', '', {}, { 'core.wasm': 'new' }),
  );
  const { assets } = await bundle(
    "export default () => fetch('https://unpkg.com/core@1/core.wasm');",
  );
  expect(Object.keys(assets)).toEqual(['.lull/assets/core.wasm']);
  expect(await assets['.lull/assets/core.wasm']!.text()).toBe('old');
});

test('a failed load leads to the portable build, but a failed download does not', async () => {
  const manifest = { browser: 'page.js', dependencies: { unit: '1' } };
  const files = { 'page.js': "module.exports = window.one * require('unit');" };
  const { mock, bundle } = await setUp(
    npmPackage('dual@1.0.0', 'module.exports = () => 1;', manifest, files),
  );
  const text = "export { default } from 'dual';";
  mock.fail('unit', 404, 'metadata');
  await expect(bundle(text)).rejects.toThrow('dual@1.0.0 needs unit.');
  mock.fail('unit', undefined, 'metadata');
  expect((await load((await bundle(text)).code)).default()).toBe(1);
});

test.each([
  ["import 'unti';", 'lib/a.js imports "unti". There is no package "unti"'],
  ["import 'unit@9';", 'lib/a.js imports "unit@9". '],
  ["import 'unit@1/none';", 'lib/a.js imports "unit@1/none", but unit has no such file'],
  ["import 'node:net';", 'lib/a.js imports "node:net", which is built into Node'],
  ["import 'net';", 'lib/a.js imports "net", which is built into Node'],
  ["import 'paged';", 'lib/a.js imports "paged", which uses "document" while loading'],
  ['\nconst = 1;', 'lib/a.js:2:7: '],
])('the error for %j starts with the file', async (text, start) => {
  const { bundle } = await setUp(npmPackage('paged@1.0.0', 'document.title;'));
  const failure = await bundle("import './lib/a.js'; export default () => 1;", {
    'lib/a.js': text,
  }).then(
    () => '',
    ({ message }: Error) => message,
  );
  expect(failure.slice(0, start.length)).toBe(start);
});

test.each([
  ['short', ''],
  ['long', 'digits += 0;'.repeat(30)],
])("the task is not passed to an option of a package's %s function", async (_, filler) => {
  const code = `const all = {}; all['ro' + 'und'] = function (n, digits = 0) { ${filler} return n.toFixed(digits); };
    module.exports = Object.values(all)[0];`;
  const { bundle } = await setUp(npmPackage('round@1.0.0', code));
  const bundled = await bundle("export { default } from 'round';");
  expect((await load(bundled.code)).lullWithoutTask).toBe(true);
});

test("a stack is mapped to the script's files, lines and columns", async () => {
  const { bundle } = await setUp();
  const { code, map } = await bundle("export { fail as default } from './lib/fail.ts';", {
    'lib/fail.ts': '/* One\n two */ export const fail = (): never => { throw new RangeError(); };',
  });
  const before = code.slice(0, code.indexOf('new RangeError')).split('\n');
  const place = `code:${before.length}:${before.at(-1)!.length + 1}`;
  expect(mapStack(`${place} code:0:0`, map!)).toBe('lib/fail.ts:2:50 code:0:0');
});
