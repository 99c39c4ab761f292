import { mkdtemp, rm, stat, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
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
