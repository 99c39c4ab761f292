// Tests the files that bundled code loads at run time, and the shims through which it reads them.
import { describe, expect, test } from 'vitest';
import { assemble } from '../../../worker/machine/testing/wat.ts';
import { bundleProject } from './testing/bundle-project.ts';
import { engines } from './testing/engines.ts';

const wasmThatGives = (value: number) =>
  assemble(`(module (func (export "get") (result i32) (i32.const ${value})))`);

/** Like Emscripten's loaders, this resolves paths against the page rather than its own module. */
const loader = `module.exports = async (locate = (name) => new URL('.', self.location.href) + name) =>
  (await WebAssembly.instantiateStreaming(fetch(locate('core.wasm')))).instance.exports.get();`;

const onePackage = {
  'node_modules/one/index.js': loader,
  'node_modules/one/core.wasm': wasmThatGives(1),
};

describe.each(engines)('on $name', (engine) => {
  const bundle = bundleProject.bind(undefined, engine);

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
  ])(
    "a package's Worker runs in the job's thread, if it is named as for %s",
    async (_, imports) => {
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
    },
  );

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

  const ask = `const ask = (worker, message) => new Promise((resolve, reject) => {
  Object.assign(worker, { onmessage: ({ data }) => resolve(data), onerror: ({ error }) => reject(error) }).postMessage(message);
});`;

  test('module Workers have their own state, and wait for a top-level await', async () => {
    const files = {
      'src/count.ts': 'export const state: { calls: number } = { calls: 0 };',
      'src/thread.ts': `import { state } from './count.ts';
      await new Promise((resolve) => setTimeout(resolve));
      self.sum ??= 0;
      onmessage = ({ data }) => postMessage([++state.calls, (self.sum += data)]);`,
    };
    const job = `import Thread from './thread.ts?worker'; ${ask}
    const [a, b] = [new Worker(new URL('./thread.ts', import.meta.url), { type: 'module' }), new Thread()];
    export default async () => [await ask(a, 1), await ask(a, 2), await ask(b, 5)];`;
    expect(await (await bundle(job, files)).run()).toEqual([
      [1, 1],
      [2, 3],
      [1, 5],
    ]);
  });

  test('a Worker starts from a Blob whose text is a constant, a forwarder or a fetched script', async () => {
    const files = {
      'node_modules/db/db.worker.js': 'onmessage = ({ data }) => postMessage(-data);',
    };
    const job = `import url from 'db/db.worker.js?url'; ${ask}
    const text = 'onmessage = ({ data }) => postMessage(2 * data)';
    const start = async (blob) => ask(new Worker(URL.createObjectURL(blob)), 3);
    export default async () => [
      await start(new Blob([text])),
      await start(new Blob([\`importScripts("\${url}");\`])),
      await start(await (await fetch(url)).blob()),
      await start(new Blob(['postMessage(' + Date.now() + ')'])).catch(String),
    ];`;
    const generated = expect.stringContaining('cannot run a script that is built at run time');
    expect(await (await bundle(job, files)).run()).toEqual([6, -3, -3, generated]);
  });

  const onCdn = {
    'node_modules/core/package.json': '{ "version": "2.1.0" }',
    'node_modules/core/dist/core.fast.mjs': 'export default 4;',
    'node_modules/core/dist/core.slow.mjs': 'export default 5;',
    'node_modules/core/dist/core.wasm': wasmThatGives(6),
    'node_modules/core/table.json': '[7]',
  };

  test("a CDN address names the installed package's files, and no others", async () => {
    const front = `export default async (version, kind = '.fast') => {
      const root = \`https://cdn.jsdelivr.net/npm/core@\${version}/dist/\`;
      const { instance } = await WebAssembly.instantiateStreaming(fetch(root + 'core.wasm'));
      return [(await import(\`\${root}core\${kind}.mjs\`)).default, instance.exports.get()];
    };`;
    const job = `import front from 'front';
    export default async () => [await front(2), await (await fetch('https://unpkg.com/core@2/table.json')).json(),
      await fetch('https://unpkg.com/core@2/../../private.json').catch(String)];`;
    const files = { ...onCdn, 'node_modules/front/index.js': front, 'private.json': '0' };
    const { paths, run } = await bundle(job, files);
    expect(await run()).toEqual([[4, 6], [7], expect.stringContaining('Jobs have no network')]);
    expect(paths.map((path) => path.split('/').at(-1))).toEqual([
      'core.fast.mjs',
      'core.wasm',
      'table.json',
    ]);
  });

  test("files that are imported replace a package's defaults on a CDN", async () => {
    const job = `import url from 'core/dist/core.wasm?url';
    export default (root = 'https://unpkg.com/core/dist/') => [url, root + 'core.slow.mjs'];`;
    expect((await bundle(job, onCdn)).paths).toEqual(['.lull/assets/core.wasm']);
  });

  test('a CDN address of another version is refused', async () => {
    const job = "export default () => fetch('https://unpkg.com/core@1.9/table.json');";
    await expect(bundle(job, onCdn)).rejects.toThrow(/but 2.1.0 is installed: .*core@1.9"/);
  });

  test('an imported .wasm module is instantiated with the modules that it imports', async () => {
    const files = {
      'node_modules/bound/index.js': "import * as wasm from './bg.wasm'; export default wasm.get;",
      'node_modules/bound/glue.js': 'export const seven = () => 7;',
      'node_modules/bound/bg.wasm': assemble(
        '(module (import "./glue.js" "seven" (func $seven (result i32))) (func (export "get") (result i32) (call $seven)))',
      ),
    };
    expect(await (await bundle("export { default } from 'bound';", files)).run()).toBe(7);
  });

  test('the long strings of a large bundle are sent as a file', async () => {
    const files = { 'node_modules/large/index.js': `export default '${'a'.repeat(5 * 2 ** 20)}';` };
    const job = "import text from 'large'; export default () => [...text.slice(-1), text.length];";
    const { code, run } = await bundle(job, files);
    expect([code.length < 1_000, await run()]).toEqual([true, ['a', 5 * 2 ** 20]]);
  });
});
