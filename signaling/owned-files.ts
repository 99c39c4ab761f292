// Creates files and folders for a site. Root often maintains a service user's folder, and the
// service could not use what root has left there.
import { randomBytes } from 'node:crypto';
import { existsSync, lchownSync, lstatSync, mkdirSync, statSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Gives root's files to the owner of their folder. Does nothing for other users. */
export function inheritOwner(...paths: string[]): void {
  if (process.geteuid?.() !== 0) return;
  for (const path of paths) {
    const { uid, gid } = statSync(dirname(path));
    if (uid === 0 || lstatSync(path, { throwIfNoEntry: false })?.uid !== 0) continue;
    try {
      lchownSync(path, uid, gid);
    } catch (error) {
      // In many containers, root may not change owners.
      if (!['EPERM', 'EINVAL'].includes((error as NodeJS.ErrnoException).code!)) throw error;
    }
  }
}

/** Creates a folder and its missing parents, which only their owner can enter. */
export function makePrivateFolder(path: string): void {
  if (existsSync(path)) return;
  if (dirname(path) !== path) makePrivateFolder(dirname(path));
  // Another process may be creating the folder too.
  mkdirSync(path, { recursive: true, mode: 0o700 });
  inheritOwner(path);
}

/**
 * Writes a file that appears only once it is complete, because a server may be reading it.
 * @param publish `link` never replaces a file, but fails instead
 */
export async function writeFileAtomically(
  path: string,
  content: string | Uint8Array,
  mode = 0o644,
  publish = rename,
): Promise<void> {
  const temporary = `${path}.${randomBytes(8).toString('hex')}`;
  try {
    await writeFile(temporary, content, { flag: 'wx', mode, flush: true });
    inheritOwner(temporary);
    await publish(temporary, path);
  } finally {
    await rm(temporary, { force: true });
  }
}
