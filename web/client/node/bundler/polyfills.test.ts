// Compares the polyfills with Node's own modules and classes.
import { expect, test } from 'vitest';
import { bundle } from './testing/bundle-project.ts';

async function expectAsInNode(job: string): Promise<void> {
  const url = `data:text/javascript,${encodeURIComponent(job)}`;
  const inNode = (await import(/* @vite-ignore */ url)) as { default: () => unknown };
  expect(await (await bundle(job)).run()).toEqual(await inNode.default());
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
      await readFile(new URL('./secret.txt', import.meta.url)).catch(({ code }) => code),
      await attempt(() => fs.writeFileSync('out', '')).catch(String),
    ];`;
  const shared = { 'data/a.txt': 'abc', 'data/deep/b.txt': 'd', 'm/owner/model/config.json': '5' };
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
    'ENOENT',
    refused,
  ]);
  expect(paths).toEqual([]);
});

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
  await expect(bundle(job)).rejects.toThrow('The job has no file "rates.json". Add it with');
});

test('the check before the upload knows all that donors have', async () => {
  const job = "import './none.js'; const { size } = new Blob(['abc']); export default () => size;";
  expect(await (await bundle(job, { 'src/none.js': '' })).run()).toBe(3);
});
