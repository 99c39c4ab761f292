// Runs one task in a new worker thread.
import { Worker } from 'node:worker_threads';
import { wrap, type Remote } from 'comlink';
import nodeEndpoint from 'comlink/dist/esm/node-adapter.mjs';
import { builtFile } from '../built-files.ts';
import type { ThreadTasks } from './thread.ts';

export const threadFile = builtFile('terminal/thread.js');

/** Rejects with the signal's reason. */
export async function inThread<T>(
  task: (tasks: Remote<ThreadTasks>) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  signal?.throwIfAborted();
  // The user's own options, such as --input-type, may not suit this file.
  const worker = new Worker(threadFile, { execArgv: [] });
  try {
    return await new Promise<T>((resolve, reject) => {
      signal?.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
      worker.once('error', reject);
      task(wrap<ThreadTasks>(nodeEndpoint(worker))).then(resolve, reject);
    });
  } finally {
    void worker.terminate();
  }
}
