// Rewrites compiled programs into their stoppable form, in a Worker. That takes seconds to minutes, so results are cached in IndexedDB.
import { proxy, wrap } from 'comlink';
import { openDB, type DBSchema } from 'idb';
import { hexOf } from '../../kernel/lib/bytes.ts';
import type { Rewriter, Rewritten } from '../../rewriter/rewriter.ts';
// The URL changes with the rewriter and with Binaryen, so it serves as the cache's version.
// oxlint-disable-next-line import/default -- Vite gives it one
import script from '../../rewriter/rewriter-worker.ts?worker&url';
import { databases } from '../site-data.ts';
import { webDigest } from '../web-crypto.ts';

/** The key includes the size and time, so that eviction need not read the programs. */
type Key = readonly [program: string, rewriter: string, bytes: number, at: number];
interface Schema extends DBSchema {
  programs: { key: [...Key]; value: Uint8Array<ArrayBuffer> };
}
const keptBytesMax = 256 * 2 ** 20;

/** `onProgress` receives the fraction of work done. Rejects with the signal's reason. */
export async function rewritten(program: Uint8Array, told: (share: number) => void, signal: AbortSignal): Promise<Rewritten> {
  const hash = hexOf(await webDigest.sha256(program));
  const kept = await programBefore(hash).catch(() => undefined);
  if (kept !== undefined) return { ok: true, program: kept };
  const made = await inWorker(program, told, signal);
  // If caching fails, the program is rewritten again next time.
  if (made.ok) await keep(hash, made.program).catch(() => undefined);
  return made;
}

async function inWorker(program: Uint8Array, told: (share: number) => void, signal: AbortSignal): Promise<Rewritten> {
  signal.throwIfAborted();
  const worker = new Worker(script, { type: 'module', name: 'lull-rewriter' });
  try {
    return await new Promise<Rewritten>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      worker.addEventListener('error', (event) => {
        event.preventDefault();
        resolve({ ok: false, problem: `could not be rewritten: ${event.message || 'the rewriter did not load'}.` });
      });
      wrap<Rewriter>(worker).rewrite(program, proxy(told)).then(resolve, reject);
    });
  } finally {
    worker.terminate();
  }
}

const open = async () => {
  if (databases() === undefined) throw new Error('IndexedDB is unavailable.');
  return openDB<Schema>('lull-stoppable', 1, { upgrade: (database) => void database.createObjectStore('programs') });
};

async function programBefore(hash: string): Promise<Uint8Array<ArrayBuffer> | undefined> {
  const database = await open();
  try {
    return await database.get('programs', IDBKeyRange.bound([hash, script], [hash, script, Infinity]));
  } finally {
    database.close();
  }
}

async function keep(hash: string, program: Uint8Array<ArrayBuffer>): Promise<void> {
  const database = await open();
  try {
    const kept = await database.getAllKeys('programs');
    let left = keptBytesMax - program.length;
    for (const key of kept.toSorted((a, b) => b[3] - a[3]))
      if ((left -= key[2]) < 0 || key[1] !== script) await database.delete('programs', key);
    if (program.length <= keptBytesMax) await database.put('programs', program, [hash, script, program.length, Date.now()]);
  } finally {
    database.close();
  }
}
