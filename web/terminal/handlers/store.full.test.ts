// Stores in real processes, with the real LMDB: backups, damage, crashes and invite links.
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseSiteUrl, siteFetch } from '../../client/node/site.ts';
import { openLmdbStorage } from '../../client/node/store/lmdb-storage.ts';
import { databaseFile } from '../../client/node/store/store-folder.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { Storage } from '../../platform/ports.ts';
import { builtProgram, root } from '../testing/built-program.ts';

const lab = builtProgram();
const { lull, run, startSite } = lab;

const rows = 100;
/** One transaction gives every row the same value. */
async function writeRows(storage: Storage, text: string): Promise<void> {
  const value = text.repeat(10_000);
  const keys = Array.from({ length: rows }, (_, row) => `row/${row}`);
  unwrap(await storage.write(keys.map((key) => ({ table: 'meta', key, value }))));
}

/** Returns its database file. */
async function makeStore(): Promise<string> {
  const storage = openLmdbStorage(join(lab.home, 'lab'));
  await writeRows(storage, 'a');
  storage.close();
  return databaseFile(join(lab.home, 'lab'));
}

test('a backup of a busy store is one snapshot, has its keys, and overwrites nothing', async () => {
  const storage = openLmdbStorage(join(lab.home, 'lab'));
  await writeFile(join(lab.home, 'lab', 'operator.key'), 'secret');
  await mkdir(join(lab.home, 'lab', 'private'));
  await writeFile(join(lab.home, 'lab', 'private', 'network.key'), 'without its database');
  await writeRows(storage, 'a');
  const backup = { outcome: '' };
  void lull('backup', 'copy', '--directory', 'lab').ended.then((text) => (backup.outcome = text));
  for (let round = 0; backup.outcome === ''; round++) await writeRows(storage, String(round));
  storage.close();
  expect(backup.outcome).toMatch(/^exit 0.*with operator\.key, private.network\.key\./);
  expect(await readdir(join(lab.home, 'copy'))).toEqual(['data.mdb', 'operator.key', 'private']);
  expect((await stat(join(lab.home, 'copy'))).mode & 0o077).toBe(0);

  const copy = openLmdbStorage(join(lab.home, 'copy'));
  const values = unwrap(await copy.entries('meta', 'row/')).map(([, value]) => value);
  copy.close();
  expect([copy.store, values.length, new Set(values).size]).toEqual([storage.store, rows, 1]);
  expect(await lull('backup', 'copy', '--directory', 'lab').ended).toMatch(/^exit 2.*not empty/);
});

test('a store on which LMDB crashes is named everywhere, and the site goes on', async () => {
  const file = await makeStore();
  await truncate(file, (await stat(file)).size / 2);
  const site = await startSite('--store', '--directory', 'lab');
  await site.says(/lab is damaged: reading its database crashed .* backup/);
  expect(await site.health()).toMatchObject({ status: 'degraded', stores: { public: 'damaged' } });
  expect(await lull('doctor', site.url).ended).toMatch(/^store +FAILED .* is damaged/m);
  expect(await lull('backup', 'copy', '--directory', 'lab').ended).toMatch(/^exit 1.*is damaged/);
  expect(await readdir(lab.home)).toEqual(['lab']);
  expect(await site.stop()).toMatch(/^exit 0/);
});

test('a store with one altered byte serves its other values, and is not written', async () => {
  const file = await makeStore();
  const bytes = await readFile(file);
  const at = bytes.indexOf('a'.repeat(10_000));
  await writeFile(file, bytes.fill('b', at, at + 1));
  const storage = openLmdbStorage(join(lab.home, 'lab'));
  onTestFinished(() => storage.close());
  expect(storage.status().state).toBe('damaged');
  expect((await storage.get('meta', `row/${rows - 1}`)).ok).toBe(true);
  await expect(writeRows(storage, 'b')).rejects.toThrow('damaged');
});

test('a damaged lock file does not end the site', async () => {
  await mkdir(join(lab.home, 'lab'));
  await writeFile(join(lab.home, 'lab', 'owner.mdb'), 'x'.repeat(10_000));
  const site = await startSite('--store', '--directory', 'lab');
  await site.says(/lab is damaged/);
  expect(await site.stop()).toMatch(/^exit 0/);
});

test('an emptied file is not taken for a new store', async () => {
  await truncate(await makeStore());
  expect(() => openLmdbStorage(join(lab.home, 'lab'))).toThrow('empty');
});

test('a full store is named by the log and /health', async () => {
  const site = await startSite('--store', '--quota', '1');
  await site.says(/ keeps /);
  await writeFile(join(lab.home, 'f.mjs'), 'export default (n) => n');
  await writeFile(join(lab.home, 'large'), randomBytes(2 ** 21));
  lull('map', 'f.mjs', '--range', '0..1', '--shared', 'large', '--url', site.url);
  await site.says(/The store in .* is full/);
  expect(await site.health()).toMatchObject({ status: 'degraded', stores: { public: 'full' } });
});

test('an invite link outlives a crash and a new port, and its holders learn that it is replaced', async () => {
  const keyAndStoreOf = (site: ReturnType<typeof lull>) =>
    Promise.all([
      site.says(/#join=\w{64}&from=Ada&for=Bed%20nets/),
      site.says(/The store .+ keeps/),
    ]);
  const flags = ['--invite', '--from', 'Ada', '--purpose', 'Bed nets'];
  const first = await startSite(...flags);
  const [key, store] = await keyAndStoreOf(first);
  const refusal = await lull('new-link').ended;
  expect(refusal).toMatch(/^exit 2.*Stop its site first/);
  process.kill(Number(/process (\d+)/.exec(refusal)![1]), 'SIGKILL');
  await first.says(/is down[^]*accepts data again/);
  const health = await siteFetch(parseSiteUrl(`${first.url}/${key}`))('/health');
  expect(await health.json()).toMatchObject({ status: 'ok', stores: { private: 'ok' } });
  await first.stop();

  const second = await startSite(...flags);
  expect(await keyAndStoreOf(second)).toEqual([key, store]);
  const old = `${second.url}/${key}`;
  const otherStore = lull('store', '--url', old, '--directory', 'other');
  await otherStore.says(/ keeps /);
  await second.stop();

  expect(await lull('new-link').ended).toMatch(/^exit 0/);
  const third = lull('start', '--port', new URL(old).port, ...flags.with(0, '--private'));
  expect(await keyAndStoreOf(third)).toEqual([expect.not.stringContaining(key), store]);
  const commands = [lull('jobs', '--url', old), lull('store', '--url', old), lull('doctor', old)];
  for (const { ended } of [otherStore, ...commands])
    expect(await ended).toMatch(/^exit 1[^]*The invite link has been replaced/);
});

test('SIGTERM to npm start ends the site and its store', async () => {
  const flags = ['--port', '0', '--store', '--directory', join(lab.home, 'lab')];
  const npm = run('npm', ['start', '--', ...flags], { cwd: root });
  const url = await npm.says(/http:\S+(?=\n)/);
  const lastLine = await npm.says(/The store .*\n/);
  // The output ends only when every process that inherited it has.
  expect((await npm.stop()).split(lastLine)[1]).toBe('');
  await expect(fetch(`${url}/health`)).rejects.toThrow('fetch failed');
});

test('donors wait for their site', async () => {
  const site = await startSite();
  await site.stop();
  const donors = lull('donors', '1', '--url', site.url);
  await donors.says(/Waiting for the site/);
  expect(await donors.stop()).toMatch(/^exit 0/);
});
