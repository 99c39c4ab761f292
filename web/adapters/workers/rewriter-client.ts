// Rewrites compiled programs into their stoppable form, in a Worker. That takes seconds to minutes,
// so results are cached in IndexedDB.
import { proxy, wrap } from 'comlink';
import { openDB, type DBSchema } from 'idb';
import { hexOf } from '../../lib/bytes/bytes.ts';
import type { Rewriter, RewriteResult } from '../../../worker/rewriter/rewriter-worker.ts';
// The URL changes with the rewriter and with Binaryen, so it serves as the cache's version.
// oxlint-disable-next-line import/default -- Vite gives it one
import script from '../../../worker/rewriter/rewriter-worker.ts?worker&url';
import { databases } from '../storage/site-data.ts';
import { webDigest } from '../profile/web-crypto.ts';

/** The key includes the size and time, so that eviction need not read the programs. */
type Key = readonly [program: string, rewriter: string, bytes: number, at: number];
interface Schema extends DBSchema {
  programs: { key: [...Key]; value: Uint8Array<ArrayBuffer> };
}
const cacheBytesMax = 256 * 2 ** 20;

/** `onProgress` receives the fraction of work done. Rejects with the signal's reason. */
export async function rewriteProgram(
  program: Uint8Array,
  onProgress: (share: number) => void,
  signal: AbortSignal,
): Promise<RewriteResult> {
  const hash = hexOf(await webDigest.sha256(program));
  const cached = await readCache(hash).catch(() => undefined);
  if (cached !== undefined) return { ok: true, program: cached };
  const made = await rewriteInWorker(program, onProgress, signal);
  // If caching fails, the program is rewritten again next time.
  if (made.ok) await writeCache(hash, made.program).catch(() => undefined);
  return made;
}

async function rewriteInWorker(
  program: Uint8Array,
  onProgress: (share: number) => void,
  signal: AbortSignal,
): Promise<RewriteResult> {
  signal.throwIfAborted();
  const worker = new Worker(script, { type: 'module', name: 'lull-rewriter' });
  try {
    return await new Promise<RewriteResult>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      worker.addEventListener('error', (event) => {
        event.preventDefault();
        resolve({
          ok: false,
          error: `could not be rewritten: ${event.message || 'the rewriter did not load'}.`,
        });
      });
      wrap<Rewriter>(worker).rewrite(program, proxy(onProgress)).then(resolve, reject);
    });
  } finally {
    worker.terminate();
  }
}

const open = async () => {
  if (databases() === undefined) throw new Error('IndexedDB is unavailable.');
  return openDB<Schema>('lull-stoppable', 1, {
    upgrade: (database) => void database.createObjectStore('programs'),
  });
};

async function readCache(hash: string): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const database = await open();
  try {
    return await database.get(
      'programs',
      IDBKeyRange.bound([hash, script], [hash, script, Infinity]),
    );
  } finally {
    database.close();
  }
}

async function writeCache(hash: string, program: Uint8Array<ArrayBuffer>): Promise<void> {
  const database = await open();
  try {
    const cached = await database.getAllKeys('programs');
    let left = cacheBytesMax - program.length;
    for (const key of cached.toSorted((a, b) => b[3] - a[3]))
      if ((left -= key[2]) < 0 || key[1] !== script) await database.delete('programs', key);
    if (program.length <= cacheBytesMax)
      await database.put('programs', program, [hash, script, program.length, Date.now()]);
  } finally {
    database.close();
  }
}
