// A cache for what tests build, in the user's cache folder, so that a fresh clone finds it too.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

export const testCache = join(
  process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'),
  'lull-tests',
);

/** Returns the folder that `build` has filled. `recipe` is everything on which its contents depend. */
export async function cachedBuild(
  name: string,
  recipe: readonly (string | Uint8Array)[],
  build: (folder: string) => Promise<unknown>,
): Promise<string> {
  const hash = createHash('sha256');
  for (const part of recipe) hash.update(part);
  const folder = join(testCache, `${name}-${hash.digest('hex').slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  await mkdir(testCache, { recursive: true });
  const building = await mkdtemp(`${folder}.`);
  try {
    await build(building);
    await rename(building, folder).catch((error: unknown) => {
      // A parallel test may have built it first, and be using it.
      if (!existsSync(folder)) throw error;
    });
  } finally {
    await rm(building, { recursive: true, force: true });
  }
  return folder;
}
