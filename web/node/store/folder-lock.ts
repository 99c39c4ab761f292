// One process for each folder. LMDB's reader table rests on file locks, so unlike a PID file it is right after a crash or a reboot.
import { join } from 'node:path';
import { open } from 'lmdb';

/** Returns the function that unlocks. @throws Error if another process holds the lock */
export function lockFolder(folder: string): () => void {
  // A database of its own, because an open reader keeps LMDB from reusing pages.
  const database = open({ path: join(folder, 'owner.mdb'), overlappingSync: false });
  database.readerCheck();
  const reader = database.useReadTransaction();
  const unlock = () => {
    reader.done();
    void database.close();
  };
  const pids = [...database.readerList().matchAll(/^\s*(\d+)\s/gm)].map(([, pid]) => Number(pid));
  const other = pids.find((pid) => pid !== process.pid);
  if (other === undefined) return unlock;
  unlock();
  throw new Error(`another store (process ${other}) is using it`);
}
