// Locks the profile folders of `lull donors`. They outlive the command, because a donor may hold
// the only copy of a result.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { lockFolder } from '../folder-lock.ts';

export function hasRunningDonor(parent: string): boolean {
  const { unlock } = lockFolder(join(parent, '1'));
  unlock?.();
  return unlock === undefined;
}

/**
 * The first `count` numbered folders in `parent` that no other process uses. They stay locked until
 * `unlock` or the end of the process.
 */
export function lockDonorFolders(
  parent: string,
  count: number,
): { readonly folders: string[]; readonly unlock: () => void } {
  const locks = new Map<string, () => void>();
  for (let number = 1; locks.size < count; number++) {
    const folder = join(parent, String(number));
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const { unlock } = lockFolder(folder);
    if (unlock === undefined) continue;
    locks.set(folder, unlock);
    // Chromium refuses a lock that a crash has left under another host name, as in a restarted
    // container.
    rmSync(join(folder, 'SingletonLock'), { force: true });
  }
  return { folders: [...locks.keys()], unlock: () => locks.forEach((unlock) => unlock()) };
}
