// The site's Python packages, with a mirror on loopback.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { strToU8, zipSync } from 'fflate';
import { expect, onTestFinished, test } from 'vitest';
import { optionsFromEnvironment } from '../options-from-environment.ts';
import type { ServerLimits } from '../limits.ts';
import { loopbackProxy } from '../testing/loopback-proxy.ts';
import { makeSite, serverUnderTest } from '../testing/server-under-test.ts';

const wheel = 'six-1.17.0-py2.py3-none-any.whl';
const path = `/engines/packages/${wheel}`;
const content = 'a wheel';
const lock = {
  info: { abi_version: '2026_0' },
  packages: {
    six: { file_name: wheel, sha256: createHash('sha256').update(content).digest('hex') },
  },
};

async function folder(): Promise<string> {
  const made = await mkdtemp(join(tmpdir(), 'lull-packages-'));
  onTestFinished(() => rm(made, { recursive: true, force: true }));
  return made;
}

async function mirrorThat(
  answer: (response: ServerResponse) => void = (response) => response.end(content),
) {
  const asked: string[] = [];
  const server = createServer(
    (request, response) => (asked.push(request.url!), answer(response)),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const stop = () => server.close().closeAllConnections();
  onTestFinished(stop);
  return {
    asked,
    stop,
    env: {
      PYTHON_MIRROR: `http://127.0.0.1:${(server.address() as AddressInfo).port}/full`,
      CACHE_DIRECTORY: await folder(),
    },
  };
}

async function siteWith(env: Readonly<Record<string, string>>, limits: Partial<ServerLimits> = {}) {
  const site = await makeSite({
    'index.html': '',
    'engines/packages/pyodide-lock.json': JSON.stringify(lock),
  });
  onTestFinished(() => site.remove());
  const { packagesDirectory = null, packagesMirror = null } = optionsFromEnvironment({
    PYTHON_MIRROR: 'off',
    ...env,
  });
  const server = await serverUnderTest(limits, {
    siteDirectory: site.directory,
    packagesDirectory,
    packagesMirror,
  });
  onTestFinished(() => server.close());
  return { ...server, text: async () => (await server.get(path)).text() };
}

const cached = ({ CACHE_DIRECTORY }: { readonly CACHE_DIRECTORY: string }) =>
  join(CACHE_DIRECTORY, 'python-packages');

test('a package is downloaded once, and served from the cache after a restart without the mirror', async () => {
  const mirror = await mirrorThat();
  const site = await siteWith(mirror.env);
  expect(await Promise.all([site.text(), site.text(), site.text()])).toEqual([
    content,
    content,
    content,
  ]);
  expect(mirror.asked).toEqual([`/full/${wheel}`]);
  mirror.stop();
  expect(await (await siteWith(mirror.env)).text()).toBe(content);
});

test.each([
  ['', 2],
  ['127.0.0.1', 0],
])('with NO_PROXY=%s, a redirected download makes %i proxy requests', async (NO_PROXY, count) => {
  const { env } = await mirrorThat((response) =>
    response.req.url === '/moved'
      ? response.end(content)
      : response.writeHead(302, { location: '/moved' }).end(),
  );
  const proxy = await loopbackProxy(Number(new URL(env.PYTHON_MIRROR).port));
  expect(await (await siteWith({ ...env, HTTP_PROXY: proxy.url, NO_PROXY })).text()).toBe(content);
  expect(proxy.requests).toHaveLength(count);
});

test('a mirror that the proxy refuses is reached directly', async () => {
  const { env } = await mirrorThat((response) => response.end(content));
  const proxy = await mirrorThat((response) => response.writeHead(403).end());
  const site = await siteWith({ ...env, HTTP_PROXY: new URL(proxy.env.PYTHON_MIRROR).origin });
  expect(await site.text()).toBe(content);
});

test('the log names a failing proxy, but not its password', async () => {
  const { env } = await mirrorThat((response) => response.writeHead(407).end());
  const { host } = new URL(env.PYTHON_MIRROR);
  const site = await siteWith({ ...env, HTTP_PROXY: `http://ada:secret@${host}` });
  expect(await site.text()).toContain('the proxy answered with status 407');
  expect(site.reports).toEqual([expect.stringContaining(`through the proxy ${host} into`)]);
});

test('only files in the lock file are requested from the mirror, and none if it is off', async () => {
  const mirror = await mirrorThat();
  const site = await siteWith(mirror.env);
  for (const name of ['other.whl', `..%2f${wheel}`, '%'])
    expect((await site.get(`/engines/packages/${name}`)).status).toBe(404);
  expect((await (await siteWith({ PYTHON_MIRROR: 'off' })).get(path)).status).toBe(404);
  expect(mirror.asked).toEqual([]);
});

test('logs a wheel whose version differs from the lock file', async () => {
  const PYTHON_PACKAGES = await folder();
  await writeFile(join(PYTHON_PACKAGES, 'six-1.0-py3-none-any.whl'), content);
  const { reports } = await siteWith({ PYTHON_PACKAGES });
  expect(reports).toEqual([expect.stringMatching(/six-1\.0-.* is not used.*six-1\.17/)]);
});

test('a cached file that is damaged or deleted is downloaded again', async () => {
  const mirror = await mirrorThat();
  await (await siteWith(mirror.env)).text();
  const [file] = await readdir(cached(mirror.env));
  await writeFile(join(cached(mirror.env), file!), 'damaged');
  const site = await siteWith(mirror.env);
  expect(await site.text()).toBe(content);
  await rm(cached(mirror.env), { recursive: true });
  expect(await site.text()).toBe(content);
  expect(mirror.asked).toHaveLength(3);
});

test.each<[string, (response: ServerResponse) => void, true?]>([
  ["the file's SHA-256 differs from the lock file's", (response) => response.end('another')],
  ['the mirror sent a file that is too large', (response) => response.write('x'.repeat(101))],
  ['the mirror answered with status 404', (response) => response.writeHead(404).end()],
  ['the mirror answered with status 503', (response) => response.writeHead(503).end(), true],
  ['the connection to the mirror failed', (response) => response.destroy(), true],
])('if %s, nothing is cached, and the next request retries', async (error, fail, transient) => {
  const mirror = await mirrorThat((response) =>
    mirror.asked.length === 1 ? fail(response) : response.end(content),
  );
  const site = await siteWith(mirror.env, { packageBytesMax: 100 });
  const answer = await site.get(path);
  expect([answer.status, await answer.json()]).toEqual([
    502,
    { problem: expect.stringContaining(error), transient },
  ]);
  expect(site.reports).toEqual([
    expect.stringContaining(`Could not download ${wheel} from ${mirror.env.PYTHON_MIRROR}/`),
  ]);
  expect(await readdir(cached(mirror.env))).toEqual([]);
  expect(await site.text()).toBe(content);
});

test('a broken download from the mirror resumes', async () => {
  const mirror = await mirrorThat((response) =>
    response.req.headers.range === 'bytes=3-'
      ? response.writeHead(206, { 'Content-Range': 'bytes 3-6/7' }).end('heel')
      : response.write('a w', () => response.socket!.end()),
  );
  expect(await (await siteWith(mirror.env)).text()).toBe(content);
  expect(mirror.asked).toHaveLength(2);
});

test.each([
  ['gzip', gzipSync],
  ['br', brotliCompressSync],
])('a file that the mirror sends as %s is decoded', async (coding, compress) => {
  const { env } = await mirrorThat((response) =>
    response.writeHead(200, { 'Content-Encoding': coding }).end(compress(content)),
  );
  expect(await (await siteWith(env)).text()).toBe(content);
});

test('a compressed download that stalls starts over, since ranges count other bytes', async () => {
  const compressed = gzipSync(content, { level: 0 });
  const mirror = await mirrorThat((response) => {
    if (response.req.headers.range) return void response.writeHead(416).end();
    response.writeHead(200, { 'Content-Encoding': 'gzip' });
    if (mirror.asked.length > 1) response.end(compressed);
    else response.write(compressed.subarray(0, compressed.indexOf('heel')));
  });
  expect(await (await siteWith(mirror.env, { packageStallMs: 1_000 })).text()).toBe(content);
});

test("a wheel's metadata is served without the wheel", async () => {
  const PYTHON_PACKAGES = await folder();
  const files = { 'six-1.dist-info/METADATA': strToU8('Name: six'), 'six.py': strToU8('pass') };
  await writeFile(join(PYTHON_PACKAGES, wheel), zipSync(files));
  const site = await siteWith({ PYTHON_PACKAGES });
  expect(await (await site.get(`${path}.metadata`)).text()).toBe('Name: six');
  expect((await site.get('/engines/packages/other.whl.metadata')).status).toBe(404);
});

test('a client can resume a package', async () => {
  const site = await siteWith((await mirrorThat()).env);
  const rest = await site.get(path, { headers: { Range: 'bytes=3-' } });
  expect([rest.status, await rest.text()]).toEqual([206, 'heel']);
});

test('reports a stalled mirror and an unwritable cache', async () => {
  const { env } = await mirrorThat(() => undefined);
  expect(await (await siteWith(env, { packageStallMs: 20 })).text()).toBe(
    JSON.stringify({ problem: 'the mirror stopped responding', transient: true }),
  );
  await writeFile(join(env.CACHE_DIRECTORY, 'file'), '');
  expect(
    await (await siteWith({ ...env, CACHE_DIRECTORY: join(env.CACHE_DIRECTORY, 'file') })).text(),
  ).toContain('could not be saved');
});

test('a slow download continues while its client is told to retry', async () => {
  let finish!: (response: ServerResponse) => void;
  const waiting = new Promise<ServerResponse>((resolve) => (finish = resolve));
  const mirror = await mirrorThat(finish);
  const site = await siteWith(mirror.env, { packageWaitMs: 50 });
  const answer = await site.get(path);
  expect([answer.status, await answer.json()]).toEqual([503, { downloading: true }]);
  (await waiting).end(content);
  await expect.poll(site.text).toBe(content);
  expect(mirror.asked).toHaveLength(1);
});

test('the operator’s packages take precedence over the mirror, and no other file in the folder is served', async () => {
  const [mirror, PYTHON_PACKAGES] = [await mirrorThat(), await folder()];
  await writeFile(join(PYTHON_PACKAGES, wheel), "the operator's");
  await writeFile(join(PYTHON_PACKAGES, 'secret.txt'), 'no');
  const site = await siteWith({ ...mirror.env, PYTHON_PACKAGES });
  expect(await site.text()).toBe("the operator's");
  for (const name of ['secret.txt', '..%2fsecret.txt', 'numpy.whl'])
    expect((await site.get(`/engines/packages/${name}`)).status).toBe(404);
  expect(mirror.asked).toEqual([]);
});

test('a folder that is missing, or is for another Pyodide, aborts startup with a message', async () => {
  await expect(siteWith({ PYTHON_PACKAGES: '/none' })).rejects.toThrow(
    'PYTHON_PACKAGES: there is no folder /none.',
  );
  const PYTHON_PACKAGES = await folder();
  await writeFile(join(PYTHON_PACKAGES, wheel), content);
  await writeFile(join(PYTHON_PACKAGES, 'pyodide-lock.json'), '{"info":{"abi_version":"2024_0"}}');
  await expect(siteWith({ PYTHON_PACKAGES })).rejects.toThrow(
    'for another Pyodide (2024_0); this site needs 2026_0.',
  );
});
