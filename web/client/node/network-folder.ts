// Finds the folder in which a store or the donors keep a network's data. It is named after the
// address at which it was created, and is recognised at another by the network's key or the site's id.
import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { makePrivateFolder, writeFileAtomically } from '../../../signaling/owned-files.ts';
import type { SiteAddress } from './site.ts';

const labelFile = 'site.json';
/** The address at which the folder was last used. Only a public network's folder has `siteId`. */
const labelSchema = v.object({ origin: v.string(), siteId: v.optional(v.string()) });

const keySuffixOf = (key: string) =>
  `-${createHash('sha256').update(key).digest('hex').slice(0, 12)}`;

const labelOf = (folder: string) =>
  readFile(join(folder, labelFile), 'utf8')
    .then((text) => v.parse(labelSchema, JSON.parse(text)))
    .catch(() => undefined);

/**
 * The address's own folder in `parent` if it exists, or else the network's newest that is not busy
 * at another address.
 * Each key has its own folder, so that a private network's data is never served to another.
 */
export async function findNetworkFolder(
  parent: string,
  { origin, networkKey }: SiteAddress,
  siteId: string | undefined,
  isBusy: (folder: string) => Promise<boolean> = async () => false,
): Promise<string> {
  const suffix = networkKey === null ? '' : keySuffixOf(networkKey);
  const own = join(parent, new URL(origin).host.replaceAll(/[^\w.]/g, '-') + suffix);
  if (existsSync(own)) return own;
  const matches: string[] = [];
  for (const name of await readdir(parent).catch(() => [])) {
    const folder = join(parent, name);
    const label = await labelOf(folder);
    const isSameNetwork =
      networkKey === null
        ? siteId !== undefined && label?.siteId === siteId
        : name.endsWith(suffix);
    if (!isSameNetwork) continue;
    if (label?.origin === origin) return folder;
    if (!(await isBusy(folder))) matches.push(folder);
  }
  return matches.toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)[0] ?? own;
}

/** Lets `findNetworkFolder` find the folder at another address. */
export async function labelFolder(
  folder: string,
  { origin, networkKey }: SiteAddress,
  siteId: string | undefined,
): Promise<void> {
  const label = JSON.stringify({ origin, ...(networkKey === null && { siteId }) });
  if (JSON.stringify(await labelOf(folder)) === label) return;
  try {
    makePrivateFolder(folder);
    await writeFileAtomically(join(folder, labelFile), label);
  } catch {
    // The folder's user reports a full or read-only disk.
  }
}
