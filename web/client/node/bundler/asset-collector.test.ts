// Tests the files that bundled code loads at run time, and the shims through which it reads them.
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { allowedGlobals } from '../../../data/values/allowed-globals.ts';
import { assemble } from '../../../../worker/machine/testing/wat.ts';
import { bundleModule } from './bundle-module.ts';

type Files = Readonly<Record<string, string | Uint8Array>>;

const wasmThatGives = (value: number) =>
  assemble(`(module (func (export "get") (result i32) (i32.const ${value})))`);

/** Like Emscripten's loaders, this resolves paths against the page rather than its own module. */
const loader = `module.exports = async (locate = (name) => new URL('.', self.location.href) + name) =>
  (await WebAssembly.instantiateStreaming(fetch(locate('core.wasm')))).instance.exports.get();`;

const inSandbox = `
const { parentPort, workerData: { kept, url, shared } } = require('node:worker_threads');
const keep = new Set([...kept, 'Blob']);
// Node loads these on first use, and needs its other globals for that.
void [Blob, structuredClone];
for (const name of Reflect.ownKeys(globalThis)) if (typeof name === 'string' && !keep.has(name)) delete globalThis[name];
globalThis.self = globalThis;
if (shared) globalThis[Symbol.for('lull.readSharedFile')] = (path) => shared[path] && Promise.resolve(shared[path]);
import(url).then((module) => module.default()).catch(String).then((value) => parentPort.postMessage(value));`;

async function bundle(job: string, files: Files, shared: Files = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'lull-assets-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, content] of Object.entries({ ...files, 'src/job.mjs': job })) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), content);
  }
  const { code, assets } = await bundleModule(join(folder, 'src/job.mjs'), job, { shared });
  const contents = Object.entries(shared).map(([path, content]) => [path, Buffer.from(content)]);
  for (const [path, file] of Object.entries(assets)) contents.push([path, await readFile(file)]);
  async function run(isOldDonor = false): Promise<unknown> {
    const url = `data:text/javascript,${encodeURIComponent(code)}`;
    const worker = new Worker(inSandbox, {
      eval: true,
      workerData: {
        kept: allowedGlobals,
        url,
        shared: !isOldDonor && Object.fromEntries(contents),
      },
    });
    onTestFinished(async () => void (await worker.terminate()));
    return (await once(worker, 'message'))[0];
  }
  return { code, paths: Object.keys(assets).toSorted(), run };
}

const onePackage = {
  'node_modules/one/index.js': loader,
  'node_modules/one/core.wasm': wasmThatGives(1),
};

test('a package finds its WebAssembly while the job loads, even at a CDN URL; an outdated donor reports that it is too old', async () => {
  const job = `import one from 'one';
    const values = [await one(), await one((name) => 'https://cdn.invalid/dist/' + name)];
    export default () => values;`;
  const { paths, run } = await bundle(job, { ...onePackage, 'node_modules/one/unused.wasm': '' });
  expect([paths, await run()]).toEqual([['.lull/assets/core.wasm'], [1, 1]]);
  expect(await run(true)).toContain('too old for this job');
});

test('files with the same name do not collide, and a computed name finds none of them', async () => {
  const files = {
    ...onePackage,
    'node_modules/two/index.js': loader,
    'node_modules/two/core.wasm': wasmThatGives(2),
  };
  const job = `import one from 'one'; import two from 'two';
    const text = async (path) => (await fetch(path)).text();
    export default async () => [await one(), await two(), await text('core.wasm'), await text('other/core' + location.hash + '.wasm').catch(String)];`;
  const { run } = await bundle(job, files, { 'core.wasm': 'shared' });
  expect(await run()).toEqual([
    1,
    2,
    'shared',
    expect.stringContaining('The job has no file "other/core.wasm"'),
  ]);
});

test("the user's own files are found by their paths", async () => {
  const files = {
    'src/model.onnx': 'top',
    'src/a/model.onnx': 'a',
    'src/b/model.onnx': 'b',
    'src/b/index.js': "export default new URL('./model.onnx', import.meta.url);",
    'model.onnx': 'above',
    'src/patients.data': 'private',
  };
  const job = `import b from './b/index.js';
    const paths = ['model.onnx', './a/model.onnx', b, '../model.onnx'];
    export default async () => [paths[0], 'patients.data', ...await Promise.all(paths.map(async (path) => (await fetch(path)).text()))];`;
  const { paths, run } = await bundle(job, files);
  expect(await run()).toEqual(['model.onnx', 'patients.data', 'top', 'a', 'b', 'above']);
  expect(paths).not.toContain('patients.data');
});

test('a job that reads its own files is sent unchanged', async () => {
  const job = "// Reads from a file.\nexport default (n, task) => task.read('core.wasm');";
  expect(await bundle(job, { 'src/core.wasm': '' }, { 'core.wasm': '' })).toMatchObject({
    code: job,
    paths: [],
  });
});

test.each([
  ['Vite', `import wasm from 'db/core.wasm?url'; import script from 'db/db.worker.js?url';`],
  [
    'webpack',
    `import wasm from 'db/core.wasm'; const script = new URL('db/db.worker.js', import.meta.url);`,
  ],
  [
    'Vite, and names its own WebAssembly',
    `import script from 'db/db.worker.js?url'; const wasm = null;`,
  ],
  [
    'a plain page',
    `const wasm = '../node_modules/db/core.wasm', script = '../node_modules/db/db.worker.js';`,
  ],
])("a package's Worker runs in the job's thread, if it is named as for %s", async (_, imports) => {
  const script = `if (typeof require === 'function') require('fs');
    globalThis.onmessage = async ({ data }) => {
      data.seen = true;
      const request = new XMLHttpRequest();
      request.open('GET', data.wasm ?? 'core.wasm');
      request.responseType = 'arraybuffer';
      request.onload = async () => self.postMessage((await WebAssembly.instantiate(request.response)).instance.exports.get());
      request.send();
    };`;
  const job = `${imports}
    export default () => new Promise((resolve) => {
      const [worker, message] = [new Worker(script), { wasm }];
      worker.addEventListener('message', ({ data }) => resolve([data, 'seen' in message, 'onmessage' in globalThis]));
      worker.postMessage(message);
    });`;
  const { run } = await bundle(job, {
    'node_modules/db/db.worker.js': script,
    'node_modules/db/core.wasm': wasmThatGives(7),
  });
  expect(await run()).toEqual([7, false, false]);
});

test.each([
  [
    "fetch('https://example.invalid/data.csv')",
    'Jobs have no network: https://example.invalid/data.csv',
  ],
  ["fetch('core.wasm', { method: 'PUT' })", 'PUT requests are not possible'],
  ["new XMLHttpRequest().open('GET', 'a.csv', false)", 'Jobs cannot read a.csv synchronously'],
])('%s fails with a clear message', async (call, message) => {
  const { run } = await bundle(
    `import one from 'one'; export default async () => [await one(), await ${call}];`,
    onePackage,
  );
  expect(await run()).toContain(message);
});
