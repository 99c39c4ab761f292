// The site between the page's client and a mock registry. Every address here is a mock's.
import { randomBytes } from 'node:crypto';
import { readdir, writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { RegistryClient } from '../../web/data/packages/registry-client.ts';
import { registryHeader } from '../../web/data/packages/registry-protocol.ts';
import { networkHeader } from '../../web/protocol/signaling/directory.ts';
import {
  startMockRegistry,
  tarballOf,
  wheelOf,
  type Fault,
  type MockRegistry,
} from '../testing/mock-registry.ts';
import { siteBefore, siteWithRegistry } from '../testing/site-with-registry.ts';

const [stats, six] = [
  { name: '@lab/stats', version: '1.0.0' },
  { name: 'Six.Py', version: '1.0+a' },
];
const packages = { npm: [stats], pypi: [six] };
const [statsPath, wheelName] = ['/registry/npm/@lab/stats', 'Six_Py-1.0+a-py3-none-any.whl'];
const headers = { [registryHeader]: '1' };
const publicSite = { env: { REGISTRY_PUBLIC: '1' }, server: { proxyHops: 1 } };

async function tarball(client: RegistryClient, name = stats.name): Promise<Uint8Array> {
  const { versions } = await client.npmPackage(name);
  return client.npmTarball(name, '1.0.0', versions['1.0.0']!.integrity);
}

const wheel = async (client: RegistryClient) =>
  client.wheel(six.name, (await client.pythonProject(six.name)).files[0]!);

const sized = (name: string, bytes: number) => ({
  name,
  version: '1.0.0',
  bytes: randomBytes(bytes),
});
const downloads = ({ requests }: MockRegistry) =>
  requests.flatMap(({ path }) => /([^/]+)-1\.0\.0\.tgz$/.exec(path)?.[1] ?? []);
const cacheOf = ({ env }: MockRegistry) => join(env.CACHE_DIRECTORY, 'registries');
const refusal = (code: string, text = '') => ({ code, message: expect.stringContaining(text) });

async function bystander(): Promise<MockRegistry> {
  const other = await startMockRegistry(packages);
  onTestFinished(() => other.close());
  return other;
}

/** Unlike `fetch`, this sends any Host, and leaves the path as it is. */
const statusOf = (port: number, path: string, more: Record<string, string> = {}) =>
  new Promise<IncomingMessage>((resolve) =>
    get({ host: '127.0.0.1', port, path, headers: { ...headers, ...more } }, resolve),
  ).then((response) => response.resume().statusCode);

test('packages are downloaded once, and served after a restart while the registry is down', async () => {
  const { mock, client } = await siteWithRegistry(packages, {
    limits: { registryMetadataFreshMs: 1e9 },
  });
  const expected = new Uint8Array(await tarballOf(stats));
  expect(await Promise.all([tarball(client), tarball(client)])).toEqual([expected, expected]);
  expect(await wheel(client)).toEqual(wheelOf(six));
  expect(mock.requests.map(({ path }) => path)).toEqual([
    '/npm/@lab/stats',
    '/npm/@lab/stats/-/stats-1.0.0.tgz',
    '/pypi/six-py/',
    `/files/${wheelName}`,
  ]);
  mock.fail(stats.name, 503, 'metadata');
  mock.fail(stats.name, 503);
  const restarted = await siteBefore(mock);
  expect(await tarball(restarted.client)).toEqual(expected);
  // A package that the registry has withdrawn is no longer passed on.
  mock.fail(stats.name, 404, 'metadata');
  await expect(tarball(restarted.client)).rejects.toMatchObject(refusal('not-found'));
});

test('nothing is served as a script or a page, and no header passes in either direction', async () => {
  const { mock, request } = await siteWithRegistry(packages);
  mock.fail(stats.name, (response, body) =>
    response.writeHead(200, { 'Content-Type': 'text/javascript', 'Set-Cookie': 'a=b' }).end(body),
  );
  for (const [path, type] of [
    [statsPath, 'application/json; charset=utf-8'],
    [`${statsPath}/-/1.0.0`, 'application/octet-stream'],
    [`/registry/pypi/six-py/-/${wheelName}`, 'application/octet-stream'],
  ] as const) {
    const secrets = { Cookie: 'secret', Authorization: 'secret', [networkHeader]: 'secret' };
    const response = await request(`${path}?secret`, { headers: { ...headers, ...secrets } });
    expect(Object.fromEntries(response.headers)).toMatchObject({
      'content-type': type,
      'content-disposition': 'attachment',
      'x-content-type-options': 'nosniff',
      'cross-origin-resource-policy': 'same-origin',
      'cache-control': 'no-store',
    });
    expect([response.status, response.headers.get('set-cookie')]).toEqual([200, null]);
  }
  expect(JSON.stringify(mock.requests)).not.toContain('secret');
});

const bomb: Fault = (response) =>
  response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync(Buffer.alloc(2 ** 21, ' ')));

test.each<[Fault, 'file' | 'metadata', string, string]>([
  [404, 'metadata', 'not-found', 'There is no package "@lab/stats" on npm. Check its spelling'],
  [404, 'file', 'not-found', '@lab/stats@1.0.0 is no longer on npm'],
  [500, 'file', 'unreachable', 'because the registry answered with status 500. Try again later'],
  [401, 'metadata', 'bad-registry', "status 401. Ask the site's operator"],
  ['wrong-hash', 'file', 'wrong-hash', 'its hash differs'],
  ['wrong-hash', 'metadata', 'bad-registry', 'not the expected JSON'],
  ['oversized', 'file', 'too-large', 'too large (over 1 MiB). Use a smaller package'],
  ['oversized', 'metadata', 'too-large', 'too large'],
  [bomb, 'metadata', 'too-large', 'too large'],
])('the fault %s of the %s is explained, and not cached', async (fault, part, code, text) => {
  const limits = { packageBytesMax: 2 ** 20, registryMetadataBytesMax: 2 ** 20 };
  const { mock, client } = await siteWithRegistry(packages, { limits });
  mock.fail(stats.name, fault, part);
  await expect(tarball(client)).rejects.toMatchObject(refusal(code, text));
  expect(await readdir(cacheOf(mock)).catch(() => [])).toHaveLength(part === 'file' ? 1 : 0);
  mock.fail(stats.name, undefined, part);
  await tarball(client);
});

test('a stalled download fails, and the operator is told', async () => {
  const { mock, client, site } = await siteWithRegistry(packages, {
    limits: { packageStallMs: 50 },
  });
  mock.fail(stats.name, 'stalled', 'metadata');
  await expect(tarball(client)).rejects.toMatchObject(refusal('unreachable', 'stopped responding'));
  expect(site.reports).toEqual([expect.stringContaining(`from ${mock.env.REGISTRY_NPM}/`)]);
});

test('slow downloads take turns and outlast the long poll, and the page can stop waiting', async () => {
  const limits = { packageWaitMs: 5, registryDownloadsMax: 1, registryMetadataFreshMs: 1e9 };
  const { mock, request } = await siteWithRegistry(
    { npm: [sized('a', 9), sized('b', 9)] },
    { limits },
  );
  const polled: string[] = [];
  const client = new RegistryClient((path, options) => (polled.push(path), request(path, options)));
  const held = new Promise<() => void>((resolve) =>
    mock.fail('a', (response, body) => resolve(() => response.end(body))),
  );
  const first = tarball(client, 'a');
  const release = await held;
  const stop = new AbortController();
  const [second, stopped] = [tarball(client, 'b'), client.npmPackage('b', stop)];
  await expect.poll(() => polled.filter((path) => path.endsWith('/b')).length).toBeGreaterThan(6);
  expect(mock.requests.map(({ path }) => path)).not.toContain('/npm/b');
  stop.abort(new Error('stopped'));
  await expect(stopped).rejects.toThrow('stopped');
  release();
  await Promise.all([first, second]);
  expect(downloads(mock)).toEqual(['a', 'b']);
});

test('the cache evicts what was used least recently, also after a restart, and repairs itself', async () => {
  const npm = ['a', 'b', 'c'].map((name) => sized(name, 100_000));
  const options = { limits: { registryCacheBytesMax: 250_000 } };
  const { mock, client } = await siteWithRegistry({ npm }, options);
  for (const name of 'abacab') await tarball(client, name);
  expect(downloads(mock).join('')).toBe('abcb');
  await writeFile(join(cacheOf(mock), 'notes.txt'), 'kept');
  const restarted = await siteBefore(mock, { limits: { registryCacheBytesMax: 110_000 } });
  await tarball(restarted.client, 'c');
  const left = await readdir(cacheOf(mock));
  expect(left.length).toBeLessThanOrEqual(4);
  expect(left).toContain('notes.txt');
  for (const name of left) await writeFile(join(cacheOf(mock), name), 'damaged');
  expect(await tarball(restarted.client, 'c')).toEqual(new Uint8Array(npm[2]!.bytes));
});

test('an invalid name reaches no registry', async () => {
  const { mock, site, client } = await siteWithRegistry(packages);
  const paths = [
    'npm/..',
    'npm/@lab/..',
    'npm/%2e%2e',
    'npm/a%2fb',
    'npm/-/-/1.0.0',
    'npm/a\\b',
    'npm/a/-/..',
    'npm/a/-/latest',
    `npm/${mock.origin}`,
    'pypi/A_b',
    'pypi/a/-/a.tar.gz',
    'gems/a',
    '',
  ];
  for (const path of paths)
    expect([path, await statusOf(site.port, `/registry/${path}`)]).toEqual([path, 400]);
  await expect(client.npmPackage('../../health')).rejects.toMatchObject(refusal('bad-name'));
  expect(mock.requests).toEqual([]);
});

test("neither a publisher's address nor a redirect leads to a host that the operator has not named", async () => {
  const other = await bystander();
  const { mock, client, site } = await siteWithRegistry(packages);
  const { integrity } = (await client.npmPackage(stats.name)).versions['1.0.0']!;
  const elsewhere = `${other.origin}/npm/@lab/stats/-/stats-1.0.0.tgz`;
  const publishAt = (url: string) => mock.publish({ pypi: [{ ...six, entry: { url } }] });
  const refused = refusal('bad-registry', 'an address that this site does not download from');
  mock.fail(stats.name, (response) => response.writeHead(302, { Location: elsewhere }).end());
  await expect(tarball(client)).rejects.toMatchObject(refused);
  expect(site.reports).toEqual([expect.stringContaining(other.origin)]);
  mock.fail(stats.name, undefined);
  await mock.publish({ npm: [{ ...stats, entry: { dist: { integrity, tarball: elsewhere } } }] });
  await tarball(client);
  await publishAt(`${mock.origin}/files/admin?delete`);
  await wheel(client);
  expect(JSON.stringify(mock.requests)).not.toContain('admin');
  for (const origin of [mock.origin.replace('//', '//me:secret@'), other.origin]) {
    await publishAt(`${origin}/files/${wheelName}`);
    await expect(wheel(client)).rejects.toMatchObject(refused);
  }
  expect(other.requests).toEqual([]);
  const env = { REGISTRY_PYPI: `${mock.env.REGISTRY_PYPI},${other.origin}` };
  expect(await wheel((await siteBefore(mock, { env })).client)).toEqual(wheelOf(six));
});

test('metadata loses its addresses, and its entries without a hash', async () => {
  const { request } = await siteWithRegistry({
    npm: [
      {
        name: 'a',
        version: '1.0.0',
        entry: { dist: { shasum: '00'.repeat(20) }, deprecated: 'old' },
      },
      { name: 'a', version: '2.0.0', entry: { dist: {} } },
    ],
    pypi: [
      { name: 'a', version: '1', entry: { hashes: {} } },
      { name: 'a', version: '2', filename: 'a-2.tar.gz', entry: { yanked: 'bad', size: 1 } },
    ],
  });
  const json = async (path: string) => (await request(`/registry/${path}`, { headers })).json();
  expect(await json('npm/a')).toEqual({
    'dist-tags': { latest: '2.0.0' },
    versions: { '1.0.0': { integrity: `sha1-${'A'.repeat(27)}=`, deprecated: true } },
  });
  expect(await json('pypi/a')).toEqual({
    files: [
      { filename: 'a-2.tar.gz', hashes: { sha256: expect.any(String) }, yanked: 'bad', size: 1 },
    ],
  });
});

test('other websites cannot use a site on loopback, nor can visitors through a proxy', async () => {
  const { mock, site, request } = await siteWithRegistry(packages);
  expect((await request(statsPath)).status).toBe(403);
  const preflight = await request(statsPath, { method: 'OPTIONS' });
  expect([preflight.status, preflight.headers.get('access-control-allow-origin')]).toEqual([
    405,
    null,
  ]);
  expect(await statusOf(site.port, statsPath, { Host: `rebound.test:${site.port}` })).toBe(404);
  expect(await statusOf(site.port, statsPath, { 'X-Forwarded-For': '192.0.2.1' })).toBe(404);
  expect(mock.requests).toEqual([]);
  expect(await statusOf(site.port, statsPath, { Host: `localhost:${site.port}` })).toBe(200);
});

test('a private site serves only its members', async () => {
  const server = { proxyHops: 1, onlyNetwork: Promise.resolve('ours') };
  const { mock, site, client } = await siteWithRegistry(packages, { server });
  await expect(tarball(client)).rejects.toMatchObject(refusal('forbidden', 'invite link'));
  expect(mock.requests).toEqual([]);
  expect(await statusOf(site.port, statsPath, { [networkHeader]: 'ours', Host: 'lab.test' })).toBe(
    200,
  );
});

test('a public site is off until its operator turns it on, and each registry can be off', async () => {
  const { mock, client } = await siteWithRegistry(packages, { server: publicSite.server });
  await expect(tarball(client)).rejects.toMatchObject(refusal('off', 'Ask its operator'));
  const { client: half } = await siteBefore(mock, {
    ...publicSite,
    env: { ...publicSite.env, REGISTRY_PYPI: 'off' },
  });
  await expect(wheel(half)).rejects.toMatchObject(refusal('off', 'add its wheel as a file'));
  expect(mock.requests).toEqual([]);
  await tarball(half);
});

test('only a public site limits sizes further, and the requests and bytes of one and of all', async () => {
  const limits = {
    registryPublicBytesMax: 150_000,
    registryBytesPerDayMax: 500_000,
    registryRequestRate: { burst: 3, perSecond: 1e-9 },
  };
  const npm = [sized('small', 100_000), sized('large', 200_000)];
  const { mock, client: local } = await siteWithRegistry({ npm }, { limits });
  await tarball(local, 'small');
  const { site } = await siteBefore(mock, { ...publicSite, limits });
  const statuses = async (path: string, visitors: string) => {
    const all = [];
    for (const visitor of visitors)
      all.push(await statusOf(site.port, `/registry/npm/${path}`, { 'X-Forwarded-For': visitor }));
    return all;
  };
  expect(await statuses('small', 'aaaab')).toEqual([200, 200, 200, 429, 200]);
  expect(await statuses('small/-/1.0.0', 'ccd')).toEqual([200, 429, 200]);
  expect((await statuses('small/-/1.0.0', 'efgh')).at(-1)).toBe(429);
  const roomy = await siteBefore(mock, {
    ...publicSite,
    limits: { registryPublicBytesMax: 150_000 },
  });
  await expect(tarball(roomy.client, 'large')).rejects.toMatchObject(refusal('too-large'));
  await tarball(local, 'large');
});
