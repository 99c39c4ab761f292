// Compares the polyfills with Node's own modules and classes.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { bundleProject, runInNode } from './testing/bundle-project.ts';
import { engines } from './testing/engines.ts';

describe.each(engines)('on $name', (engine) => {
  const bundle = bundleProject.bind(undefined, engine);

  async function expectAsInNode(job: string): Promise<void> {
    expect(await (await bundle(job)).run()).toEqual(await runInNode(job));
  }

  test("Node's pure modules give Node's answers", () =>
    expectAsInNode(`
    import assert from 'node:assert/strict';
    import { createCipheriv, createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
    import { EventEmitter, once } from 'events';
    import path from 'node:path';
    import { createInterface } from 'node:readline';
    import { Readable } from 'node:stream';
    import { pipeline } from 'node:stream/promises';
    import { format, promisify } from 'node:util';
    import { createGunzip, gunzipSync, gzip } from 'node:zlib';
    export default async () => {
      const zipped = await promisify(gzip)(new TextEncoder().encode('ä\\r\\nb\\n\\nc'));
      const [lines, hash, events] = [[], createHash('md5'), new EventEmitter()];
      for await (const line of createInterface({ input: Readable.from([zipped]).pipe(createGunzip()) })) lines.push(line);
      await pipeline(Readable.from([zipped]), createGunzip(), hash, async (chunks) => { for await (const one of chunks) lines.push(one.toString('hex')); });
      setImmediate(() => process.nextTick(() => events.emit('done', 1)));
      assert.deepEqual({ a: [1] }, { a: [1] });
      const cipher = createCipheriv('aes-128-cbc', Buffer.alloc(16), Buffer.alloc(16));
      return [
        lines, await once(events, 'done'), String(gunzipSync(zipped)), path.posix.join('a', '../b'), format('%s %j', 1, {}),
        createHmac('sha256', 'key').update('ä').digest('base64url'), Buffer.from('-_8', 'base64url').toString('hex'),
        pbkdf2Sync('a', 'b', 2, 8, 'sha512').toString('hex'), cipher.update('a', 'utf8', 'hex') + cipher.final('hex'), randomBytes(70_000).length,
      ];
    };`));

  test("the classes of fetch, and streams, give Node's answers", () =>
    expectAsInNode(`export default async () => {
    const response = new Response('ä', { status: 404, headers: [['X-A', '1'], ['x-a', '2']] });
    const zipped = response.clone().body.pipeThrough(new CompressionStream('gzip'));
    const texts = [];
    for await (const text of zipped.pipeThrough(new DecompressionStream('gzip')).pipeThrough(new TextDecoderStream())) texts.push(text);
    const request = new Request('https://a.invalid/b', { method: 'post', body: '[1]' });
    return [
      texts, response.ok, [...response.headers], await response.text(), response.bodyUsed, await response.text().catch(({ name }) => name),
      request.method, await request.clone().json(), await Response.json(2).json(), await (await fetch('data:text/plain;base64,w6Q=')).text(),
    ];
  };`));

  test('fs and fetch read shared files, also while the module loads, and nothing else', async () => {
    const job = `import fs from 'node:fs';
    import { readFile } from 'node:fs/promises';
    const attempt = async (run) => run();
    const names = fs.readdirSync('data');
    const first = fs.readFileSync(new URL('./data/a.txt', import.meta.url), 'utf8');
    const part = await fetch('data/a.txt', { headers: { range: 'bytes=1-' } });
    export default async () => [
      names, first, part.status, await part.text(), String(await readFile('data/deep/b.txt')), fs.statSync('data/a.txt').size,
      (await fs.createReadStream('data/a.txt', 'utf8').toArray()).join(),
      await (await fetch('https://huggingface.co/owner/model/resolve/main/config.json')).json(),
      await (await fetch('https://huggingface.co/owner/cloned/resolve/main/config.json')).json(),
      await readFile(new URL('./secret.txt', import.meta.url)).catch(({ code }) => code),
      await attempt(() => fs.writeFileSync('out', '')).catch(String),
      await attempt(() => fs.statSync('data').mtimeMs > 0).catch(String),
      ...(await Promise.all([readFile('data'), fs.promises.readdir('data/a.txt')].map((one) => one.catch(({ code }) => code)))),
    ];`;
    const shared = {
      'data/a.txt': 'abc',
      'data/deep/b.txt': 'd',
      'm/owner/model/config.json': '5',
      'cloned/config.json': '6',
    };
    const { paths, run } = await bundle(job, { 'src/secret.txt': 'private' }, shared);
    const refused = expect.stringContaining('Jobs cannot use fs.writeFileSync()');
    expect(await run()).toEqual([
      ['a.txt', 'deep'],
      'abc',
      206,
      'bc',
      'd',
      3,
      'abc',
      5,
      6,
      'ENOENT',
      refused,
      expect.stringContaining('Jobs cannot use fs.Stats.mtimeMs.'),
      'EISDIR',
      'ENOTDIR',
    ]);
    expect(paths).toEqual([]);
  });

  test("a file's URL is Node's, and both fs and fetch read it", async () => {
    const job = `import { readFile } from 'node:fs/promises';
    import { pathToFileURL } from 'node:url';
    const url = pathToFileURL('a b.txt');
    export default async () => [
      url.href, await readFile(url, 'utf8'), await (await fetch(url)).text(), pathToFileURL(import.meta.filename).href === import.meta.url,
    ];`;
    const { run } = await bundle(job, {}, { 'a b.txt': 'abc' });
    expect(await run()).toEqual(['file:///a%20b.txt', 'abc', 'abc', true]);
  });

  test('descriptors read a shared file as in Node', async () => {
    const job = (path: string, closed: string) => `import fs from 'node:fs';
    import { open } from 'node:fs/promises';
    import { promisify } from 'node:util';
    const path = ${JSON.stringify(path)};
    export default async () => {
      const [fd, buffer, seen] = [fs.openSync(path, 'r'), Buffer.alloc(6, '.'), []];
      const note = (count) => seen.push(count, String(buffer));
      note(fs.readSync(fd, buffer, 1, 2, null));
      note(fs.readSync(fd, buffer, 0, 3, 9n));
      note(fs.readSync(fd, buffer.subarray(3), { length: 1 }));
      note(await new Promise((resolve) => fs.read(fd, buffer, 0, 2, -1, (_, count) => resolve(count))));
      note((await promisify(fs.read)(fd, { buffer, position: 1e9 })).bytesRead);
      seen.push(fs.fstatSync(fd).size, fs.readFileSync(fd, 'utf8'), fs.readSync(fd, buffer));
      fs.closeSync(fd);
      await promisify(fs.close)(await promisify(fs.open)(path));
      seen.push(await promisify(fs.fstat)(${closed}).catch(({ code }) => code), await open(path + '.none').catch(({ code }) => code));
      const handle = await open(path);
      note((await handle.read(buffer)).bytesRead);
      seen.push((await handle.stat()).size);
      for await (const line of handle.readLines()) seen.push(line);
      await handle.close();
      return seen;
    };`;
    const file = fileURLToPath(import.meta.url);
    const { run } = await bundle(job('text', 'fd'), {}, { text: await readFile(file) });
    // In Node, another thread of the test runner may already have reused the closed descriptor.
    expect(await run()).toEqual(await runInNode(job(file, '2 ** 30')));
  });

  test('a stream opens its file unasked, and reads a range of it, as in Node', async () => {
    const job = (path: string) => `import fs from 'node:fs';
    const path = ${JSON.stringify(path)};
    const eventsOf = (stream, reads = true) => new Promise((resolve) => {
      const seen = [stream.pending, stream.path === path];
      for (const name of ['open', 'ready', 'end']) stream.on(name, () => seen.push(name));
      if (reads) stream.on('data', (chunk) => seen.push(String(chunk)));
      else stream.on('ready', () => stream.close());
      stream.on('error', ({ code }) => seen.push(code)).on('close', () => resolve([...seen, stream.bytesRead]));
    });
    export default async () => [
      await eventsOf(fs.createReadStream(path, { start: 2, end: 11, highWaterMark: 4 })),
      await eventsOf(fs.createReadStream(null, { fd: fs.openSync(path), end: 4 })),
      await eventsOf(fs.createReadStream(path), false),
      await eventsOf(fs.createReadStream(path + '.none'), false),
    ];`;
    const file = fileURLToPath(import.meta.url);
    const { run } = await bundle(job('text'), {}, { text: await readFile(file) });
    expect(await run()).toEqual(await runInNode(job(file)));
  });

  test.each([`import { URL } from 'node:url';`, `import 'node:path';`])(
    "after %s a URL is parsed as in Node, whatever the browser's parser does",
    async (imports) => {
      const job = `${imports}
      export default () => {
        const url = new URL('http://ä.example/a|b?c=1');
        url.searchParams.append('d', 'e f');
        return [url.href, URL.canParse('http://a b/'), url instanceof URL, URL === globalThis.URL, JSON.stringify(url),
          url.searchParams instanceof URLSearchParams, String(new URLSearchParams(url.searchParams)), {} instanceof URL];
      };`;
      await expectAsInNode(job);
    },
  );

  test('a package that reads through descriptors finds shared files, and cannot write', async () => {
    const files = {
      'node_modules/head/index.js': `const fs = require('fs');
      module.exports = (flags) => fs.readSync(fs.openSync('a', flags), Buffer.alloc(9));`,
    };
    const job = `import head from 'head';
    export default () => Promise.all(['r', 'r+'].map((flags) => (async () => head(flags))().catch(String)));`;
    const { run } = await bundle(job, files, { a: 'abc' });
    expect(await run()).toEqual([3, expect.stringContaining('Jobs cannot open a for writing.')]);
  });

  test("resolve() of a constant name gives a package's file, but none that may be private", async () => {
    const files = {
      'node_modules/art/package.json':
        '{ "exports": { "./core": "./dist/core.wasm", "./*": "./*" } }',
      'node_modules/art/dist/core.wasm': 'core',
      'node_modules/art/font.ttf': 'font',
      'node_modules/art/.env': 'private',
      'node_modules/paths/index.js':
        "module.exports = [require.resolve('./list.txt'), require.resolve('../../src/own.wasm')];",
      'node_modules/paths/list.txt': 'list',
      'src/own.wasm': 'private',
      'src/model.onnx': 'model',
      'src/keys.json': 'private',
    };
    const job = `import { readFile } from 'node:fs/promises';
    import { createRequire } from 'node:module';
    import paths from 'paths';
    const require = createRequire(import.meta.url), other = createRequire(import.meta.url);
    const all = [
      createRequire(import.meta.url).resolve('art/core'), new URL(import.meta.resolve('art/font.ttf')),
      other.resolve('./model.onnx'), ...paths, require.resolve('./keys.json'), require.resolve('art/.env'),
    ];
    export default () => Promise.all(all.map((path) => readFile(path, 'utf8').catch(({ code }) => code)));`;
    const { paths, run } = await bundle(job, files);
    expect(await run()).toEqual(['core', 'font', 'model', 'list', 'ENOENT', 'ENOENT', 'ENOENT']);
    expect(paths).toHaveLength(4);
  });

  test.each(["import.meta.resolve('no' + Date.now())", "createRequire('/other/').resolve('none')"])(
    '%s is refused before the upload',
    async (call) => {
      const job = `import { createRequire } from 'node:module'; const path = ${call}; export default () => path;`;
      await expect(bundle(job)).rejects.toThrow(/Jobs cannot resolve .* share the file/);
    },
  );

  test('a package reads its own files through fs, but none outside itself', async () => {
    const files = {
      'node_modules/words/index.js': `const [fs, { join }] = [require('fs'), require('path')];
      module.exports = (language) => [fs.readFileSync(join(__dirname, 'lists', language), 'utf8'), fs.existsSync(__dirname + '/../../private.txt')];`,
      'node_modules/words/lists/en': 'ant',
      'private.txt': '',
    };
    const job = `import { createRequire } from 'node:module';
    const require = createRequire(import.meta.url);
    export default () => require('words')('en');`;
    const { paths, run } = await bundle(job, files);
    expect([paths, await run()]).toEqual([['node_modules/words/lists/en'], ['ant', false]]);
  });

  test('a file that is missing while the module loads is reported before the upload', async () => {
    const job = "const rates = await fetch('rates.json'); export default () => rates.json();";
    await expect(bundle(job)).rejects.toThrow('The job has no file "rates.json". Add it to');
  });

  test('the check before the upload knows all that donors have', async () => {
    const job =
      "import './none.js'; const { size } = new Blob(['abc']); export default () => size;";
    expect(await (await bundle(job, { 'src/none.js': '' })).run()).toBe(3);
  });
});
