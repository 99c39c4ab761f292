// Archives the site that a rebuild replaces, because open tabs and running gateways load parts of
// their own version on demand.
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';

const sitesMax = 3;

/**
 * Moves `dist`/site into `dist`/previous, and deletes the oldest ones there.
 * @param {string} dist
 */
export async function archiveSite(dist, now = Date.now()) {
  if (!existsSync(join(dist, 'site', 'index.html'))) return;
  const archive = join(dist, 'previous');
  await mkdir(archive, { recursive: true });
  await rename(join(dist, 'site'), join(archive, String(now)));
  for (const name of (await readdir(archive)).toSorted().slice(0, -sitesMax))
    await rm(join(archive, name), { recursive: true });
}
