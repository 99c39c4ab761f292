// The installer, through the real site, on a mock registry.
import { createHash } from 'node:crypto';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { tarballOf, type MockNpmPackage } from '../../../signaling/testing/mock-registry.ts';
import { siteWithRegistry } from '../../../signaling/testing/site-with-registry.ts';
import {
  NpmInstaller,
  type InstalledPackage,
  type InstallerOptions,
  type InstallProgress,
} from './npm-installer.ts';
import { lockSchema, packagesIn } from './npm-lock.ts';

function published(id: string, manifest = {}, more: Partial<MockNpmPackage> = {}): MockNpmPackage {
  const at = id.lastIndexOf('@');
  return { name: id.slice(0, at), version: id.slice(at + 1), manifest, ...more };
}

async function registryWith(...npm: MockNpmPackage[]) {
  const { mock, client } = await siteWithRegistry({ npm });
  const installer = (options: Partial<InstallerOptions> = {}) =>
    new NpmInstaller({ registry: client, ...options });
  return { mock, installer };
}

/** The script imports the first specifier, that package the second, and so on. */
async function follow(
  installer: NpmInstaller,
  ...specifiers: string[]
): Promise<string | undefined> {
  let importer: InstalledPackage | undefined;
  for (const specifier of specifiers) {
    importer = (await installer.resolve(specifier, importer))?.installed;
    if (importer === undefined) return undefined;
  }
  return importer?.id;
}

const refusal = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

test('a specifier may name a version, a range or a tag, and a file', async () => {
  const { installer } = await registryWith(
    ...['a@1.2.0', 'a@1.2.9', 'a@1.10.0', 'a@3.0.0', '@s/b@1.0.0', 'c@1.0.0-rc.1'].map((id) =>
      published(id),
    ),
    published('a@1.11.0', {}, { entry: { deprecated: 'broken' } }),
    published('a@2.0.0', {}, { tags: ['latest'] }),
    published('a@4.0.0-rc.1', {}, { tags: ['next'] }),
  );
  const expected = {
    a: 'a@2.0.0',
    'a/fp/map.js': 'a@2.0.0/fp/map.js',
    'a@1.2': 'a@1.2.9',
    'a@1.11.0': 'a@1.11.0',
    'npm:a@^1/fp': 'a@1.10.0/fp',
    'a@>=2': 'a@2.0.0',
    'a@next': 'a@4.0.0-rc.1',
    '@s/b@1/x@2': '@s/b@1.0.0/x@2',
    c: 'c@1.0.0-rc.1',
  };
  const one = installer();
  const got: Record<string, string> = {};
  for (const specifier of Object.keys(expected)) {
    const { installed, subpath } = (await one.resolve(specifier))!;
    got[specifier] = installed.id + subpath;
  }
  expect(got).toEqual(expected);
  for (const other of ['./a', '../a', '/a', '#a', 'node:fs', 'https://a.test/a', '@s', ''])
    expect(await one.resolve(other)).toBeUndefined();
  for (const missing of ['a@9', 'a@constructor'])
    await expect(one.resolve(missing)).rejects.toMatchObject(
      refusal('no-version', 'such as a@2.0.0'),
    );
});

test('only what is imported is installed, in the version that each importer needs', async () => {
  const dependencies = { c: '^1', old: 'npm:c@1.0.0', unused: '1', git: 'me/git#main', gone: '1' };
  const { mock, installer } = await registryWith(
    published('a@1.0.0', { dependencies }),
    published('b@1.0.0', { dependencies: { c: '^2', a: '*' } }),
    ...['c@1.0.0', 'c@1.1.0', 'c@2.0.0', 'c@2.1.0', 'unused@1.0.0'].map((id) => published(id)),
  );
  const one = installer();
  expect(await follow(one, 'c@2.0.0')).toBe('c@2.0.0');
  expect(await follow(one, 'a', 'c')).toBe('c@1.1.0');
  expect(await follow(one, 'b', 'c')).toBe('c@2.0.0');
  expect(await follow(one, 'b', 'a', 'a/self', 'old')).toBe('c@1.0.0');
  await expect(follow(one, 'a', 'git')).rejects.toMatchObject(
    refusal('unsupported', 'a@1.0.0 needs git. "me/git#main" is not a version'),
  );
  await expect(follow(one, 'a', 'gone')).rejects.toMatchObject(
    refusal('not-found', 'a@1.0.0 needs gone.'),
  );
  const files = mock.requests.filter(({ path }) => path.endsWith('.tgz'));
  expect([files.length, one.installed.size]).toEqual([5, 5]);
});

test('optional and undeclared packages are used only if the script or an importer has them', async () => {
  const { installer } = await registryWith(
    published('top@1.0.0', { dependencies: { a: '1', undeclared: '1' } }),
    published('a@1.0.0', {
      dependencies: { native: '1' },
      optionalDependencies: { native: '1' },
      peerDependencies: { peer: '1' },
      peerDependenciesMeta: { peer: { optional: true } },
    }),
    ...['native@1.0.0', 'peer@1.0.0', 'undeclared@1.0.0'].map((id) => published(id)),
  );
  for (const name of ['native', 'peer', 'undeclared']) {
    expect(await follow(installer(), 'a', name)).toBeUndefined();
    const one = installer();
    await one.resolve(name);
    expect(await follow(one, 'a', name)).toBe(`${name}@1.0.0`);
  }
  expect(await follow(installer(), 'top', 'a', 'undeclared')).toBe('undeclared@1.0.0');
});

test("a peer is its importer's copy, also after the script has changed its version", async () => {
  const { installer } = await registryWith(
    published('plugin@1.0.0', { peerDependencies: { core: '>=2' } }),
    published('kit@1.0.0', { dependencies: { plugin: '1', core: '2' } }),
    published('core@2.0.0', { dependencies: { plugin: '1' } }),
    ...['core@1.0.0', 'core@3.0.0'].map((id) => published(id)),
  );
  expect(await follow(installer(), 'kit', 'plugin', 'core')).toBe('core@2.0.0');
  expect(await follow(installer(), 'core@2', 'plugin', 'core')).toBe('core@2.0.0');
  const alone = installer();
  expect(await follow(alone, 'plugin', 'core')).toBe('core@3.0.0');
  for (const core of ['core@2.0.0', 'core@1.0.0']) {
    const edited = installer({ lock: alone.lock() });
    expect(await Promise.all([follow(edited, 'plugin', 'core'), follow(edited, core)])).toEqual([
      core,
      core,
    ]);
  }
});

test('a lock gives the same packages after new releases, and loses what is no longer imported', async () => {
  const a = { dependencies: { b: '^1' } };
  const { mock, installer } = await registryWith(
    published('a@1.0.0', a),
    published('b@1.0.0'),
    published('z@1.0.0'),
  );
  const first = installer();
  await Promise.all([follow(first, 'z@latest'), follow(first, 'a', 'b')]);
  const lock = v.parse(lockSchema, JSON.parse(JSON.stringify(first.lock())));
  expect(packagesIn(lock).map(({ name }) => name)).toEqual(['a', 'z', 'b']);
  await mock.publish({
    npm: [published('a@2.0.0', a), published('b@1.1.0'), published('z@2.0.0')],
  });
  const again = installer({ lock });
  expect([await follow(again, 'a', 'b'), await follow(again, 'z@latest')]).toEqual([
    'b@1.0.0',
    'z@1.0.0',
  ]);
  expect(JSON.stringify(again.lock())).toBe(JSON.stringify(lock));
  const edited = installer({ lock });
  expect(await follow(edited, 'a@2', 'b')).toBe('b@1.1.0');
  expect(Object.keys(edited.lock().packages)).toEqual(['a@2.0.0', 'b@1.1.0']);
});

test('a lock refuses a changed file, and cannot swap a package or leave the range', async () => {
  const { mock, installer } = await registryWith(
    ...['a@1.0.0', 'a@2.0.0', 'evil@1.0.0'].map((id) => published(id)),
  );
  const first = installer();
  for (const specifier of ['a@1', 'a@2', 'evil']) await first.resolve(specifier);
  const { imports, packages } = first.lock();
  const swapped = installer({ lock: { imports: { a: 'evil@1.0.0', 'a@2': 'a@1.0.0' }, packages } });
  expect([await follow(swapped, 'a'), await follow(swapped, 'a@2')]).toEqual([
    'a@2.0.0',
    'a@2.0.0',
  ]);
  const changed = refusal('changed', 'a@1.0.0 was refused');
  const forged = { imports, packages: { ...packages, 'a@1.0.0': packages['evil@1.0.0']! } };
  await expect(
    installer({ lock: forged, reusable: first.installed }).resolve('a@1'),
  ).rejects.toMatchObject(changed);
  await mock.publish({ npm: [published('a@1.0.0', { main: 'other.js' })] });
  await expect(installer({ lock: first.lock() }).resolve('a@1')).rejects.toMatchObject(changed);
  expect(v.is(lockSchema, { imports: { a: '../a@1.0.0' }, packages: {} })).toBe(false);
});

test('progress is reported, an old package is locked by SHA-512, and a later bundle reuses it', async () => {
  const bytes = await tarballOf(
    published('a@1.0.0', { dependencies: [] }, { files: { 'lib/a.js': '1' } }),
  );
  const entry = { dist: { shasum: createHash('sha1').update(bytes).digest('hex') } };
  const { mock, installer } = await registryWith(published('a@1.0.0', {}, { bytes, entry }));
  const progress: InstallProgress[] = [];
  const first = installer({ onProgress: (one) => progress.push(one) });
  const { installed } = (await first.resolve('a'))!;
  expect([...installed.files.keys()]).toEqual(['package.json', 'lib/a.js']);
  expect(installed.integrity).toBe(`sha512-${createHash('sha512').update(bytes).digest('base64')}`);
  expect(progress.at(-1)).toEqual({
    id: 'a@1.0.0',
    doneBytes: bytes.length,
    totalBytes: bytes.length,
  });
  const asked = mock.requests.length;
  const later = installer({ lock: first.lock(), reusable: first.installed });
  expect((await later.resolve('a'))?.installed).toBe(installed);
  expect(mock.requests).toHaveLength(asked);
});

test('the number and the unpacked size of all packages are limited', async () => {
  const files = { 'zeros.bin': new Uint8Array(600_000) };
  const { installer } = await registryWith(
    published('a@1.0.0', {}, { files }),
    published('b@1.0.0', {}, { files }),
    published('c@1.0.0', {}, { files: { 'package.json': '{' } }),
  );
  for (const limits of [{ unpackedBytesMax: 2 ** 20 }, { packagesMax: 1 }]) {
    const one = installer({ limits });
    await one.resolve('a');
    await expect(one.resolve('b')).rejects.toMatchObject(refusal('too-large', 'b@1.0.0 would'));
  }
  await expect(installer().resolve('c')).rejects.toMatchObject(
    refusal('bad-archive', 'no valid package.json'),
  );
});
