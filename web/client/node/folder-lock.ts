// Locks a folder for one process. LMDB's reader table relies on file locks, so unlike a PID file it
// is correct after a crash or a reboot.
import { join } from 'node:path';
import { open } from 'lmdb';
import { inheritOwner } from '../../../signaling/owned-files.ts';

/** Returns the unlock function, or the id of the process that holds the lock. */
export function lockFolder(folder: string): {
  readonly unlock?: () => void;
  readonly holder?: number;
} {
  const path = join(folder, 'owner.mdb');
  // A separate database, because an open reader keeps LMDB from reusing pages.
  const database = open({ path, overlappingSync: false });
  inheritOwner(path, `${path}-lock`);
  database.readerCheck();
  const reader = database.useReadTransaction();
  const unlock = () => {
    reader.done();
    void database.close();
  };
  const pids = [...database.readerList().matchAll(/^\s*(\d+)\s/gm)].map(([, pid]) => Number(pid));
  const holder = pids.find((pid) => pid !== process.pid);
  if (holder === undefined) return { unlock };
  unlock();
  return { holder };
}
