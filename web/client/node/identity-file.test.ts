import { mkdtemp, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { identityFileOf } from '../../data/text/identity/identity-file.ts';
import { readOrCreateIdentity } from './identity-file.ts';

test('an identity is created once, and then read without writing to its folder', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lull-identity-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const read = () => readOrCreateIdentity(join(folder, 'identity'));
  const [first, second] = await Promise.all([read(), read()]);
  // Permissions do not bind root, so the folder's time shows whether it was written.
  await utimes(folder, 0, 0);
  expect([second, await read()]).toEqual([first, first]);
  expect((await stat(folder)).mtimeMs).toBe(0);
});

test('the file that a page has saved is an identity too, unless it is damaged', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'lull-identity-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'me.json');
  const { text } = identityFileOf(new Uint8Array(32).fill(7), 'ab'.repeat(32));
  await writeFile(file, text);
  expect(await readOrCreateIdentity(file)).toBe('07'.repeat(32));
  await writeFile(file, text.replace(/"phrase": "\w+ /, '"phrase": "'));
  await expect(readOrCreateIdentity(file)).rejects.toThrow('this one has 23');
});
