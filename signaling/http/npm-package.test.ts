import { execFileSync } from 'node:child_process';
import { readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeSite, serverUnderTest } from '../testing/server-under-test.ts';
import { zipWheel } from './wheel.ts';

const version = '1.2.3+b0a1b2c3d';
const npmPackagePath = `/lull-${version}.tgz`;
const packaged = {
  'package.json': '{ "name": "lull", "version": "1.2.3" }',
  LICENSE: '',
  'web/terminal/lull.mjs': 'x'.repeat(512),
  'web/terminal/node-version.mjs': 'x'.repeat(513),
  [`dist/site/assets/${'é'.repeat(50)}`]: 'a long name',
  'dist/site/index.html': 'page',
  'dist/server/main.js': 'server',
  'dist/terminal/main.js': 'terminal',
};

async function makeClone(): Promise<string> {
  const clone = await makeSite({ ...packaged, 'operator.key': 'secret', 'dist/previous/a': 'old' });
  onTestFinished(() => clone.remove());
  return clone.directory;
}

async function serveFrom(packageDirectory: string) {
  const server = await serverUnderTest({}, { packageDirectory });
  onTestFinished(() => server.close());
  return server;
}

async function downloadFrom(directory: string): Promise<Buffer> {
  const response = await (await serveFrom(directory)).get(npmPackagePath);
  // npm must not reuse its copy after an upgrade.
  expect(response.headers.get('cache-control')).toBe('no-cache');
  return Buffer.from(await response.arrayBuffer());
}

test('a clone serves only the files of the package, which in turn serves the same bytes', async () => {
  const cwd = await makeClone();
  const input = await downloadFrom(cwd);
  const listing = execFileSync('tar', ['-tzf', '-'], { input, encoding: 'utf8' });
  expect(listing.trim().split('\n')).toHaveLength(Object.keys(packaged).length);
  execFileSync('tar', ['-xzmf', '-'], { cwd, input });
  const unpacked = (path: string) => readFile(join(cwd, 'package', path), 'utf8');
  const { 'package.json': _manifest, ...unchanged } = packaged;
  for (const [path, text] of Object.entries(unchanged)) expect(await unpacked(path)).toBe(text);
  expect(JSON.parse(await unpacked('package.json'))).toEqual({ name: 'lull', version });
  expect(await downloadFrom(join(cwd, 'package'))).toEqual(input);
});

test.each([
  ['/lull.tgz', npmPackagePath],
  ['/lull-0.2.0.tgz', npmPackagePath],
  ['/lull-1.2.3+b99999999.tgz', npmPackagePath],
  ['/lull-0.2.0-py3-none-any.whl', `/lull-${version}-py3-none-any.whl`],
  ['/lull-1.2.3%2Bb0a1b2c3d-py3-none-any.whl', `/lull-${version}-py3-none-any.whl`],
])("%s leads to this build's package", async (path, current) => {
  const response = await (await serveFrom(await makeClone())).get(path);
  expect([response.status, new URL(response.url).pathname]).toEqual([200, current]);
});

test.each(['0.2.0', '1.2.3+b99999999'])('uv gets this build as version %s', async (named) => {
  const wheelAs = (as: string) =>
    zipWheel(
      {
        'lull/__init__.py': Buffer.from('code'),
        [`lull-${as}.dist-info/METADATA`]: Buffer.from(`Name: lull\nVersion: ${as}\n`),
      },
      as,
    );
  const site = await makeSite({ 'index.html': '' });
  onTestFinished(() => site.remove());
  await writeFile(join(site.directory, `lull-${version}-py3-none-any.whl`), wheelAs(version));
  const server = await serverUnderTest({}, { siteDirectory: site.directory });
  onTestFinished(() => server.close());
  const response = await server.get(`/lull-${encodeURIComponent(named)}-py3-none-any.whl`, {
    headers: { 'User-Agent': 'uv/0.12.21' },
  });
  expect(new Uint8Array(await response.arrayBuffer())).toEqual(wheelAs(named));
});

test("pip's page lists this build's client wheels, also those built after the start", async () => {
  const shelf = await makeSite({ 'index.html': '' });
  onTestFinished(() => shelf.remove());
  const server = await serverUnderTest({}, { wheelsDirectory: shelf.directory });
  onTestFinished(() => server.close());
  const textAt = async (path: string) => (await server.get(path)).text();
  const links = async () => (await textAt('/wheels/')).match(/(?<=href=")[^"]+/g);
  const portable = `../lull-${version}-py3-none-any.whl`;
  expect(await links()).toEqual([portable]);

  const [own, ...others] = [version, `${version}.site`, '1.2.3+b99999999'].map(
    (each) => `lull-${each}-py3-none-win_amd64.whl`,
  );
  for (const name of [own!, ...others]) await writeFile(join(shelf.directory, name), name);
  expect(await links()).toEqual([own, portable]);
  expect(await textAt(`/wheels/${encodeURIComponent(own!)}`)).toBe(own);
  for (const name of [...others, '..%2Findex.html'])
    expect((await server.get(`/wheels/${name}`)).status).toBe(404);
});

test('a build that is newer than the running site is not served', async () => {
  const clone = await makeClone();
  const server = await serveFrom(clone);
  await utimes(join(clone, 'dist/site/index.html'), 1, 1);
  for (let request = 0; request < 2; request++)
    expect((await server.get(npmPackagePath)).status).toBe(404);
  expect(server.reports).toEqual([expect.stringContaining('Restart the server')]);
});

test('missing files are reported instead of left out', async () => {
  const server = await serveFrom(join(await makeClone(), 'dist'));
  expect((await server.get(npmPackagePath)).status).toBe(404);
  expect(server.reports).toEqual([expect.stringContaining('package.json')]);
});
