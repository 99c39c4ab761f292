// The code cache saves an engine from compiling a job's packages in every sandbox. The Worker posts
// entries, the relay batches them, and the page appends them to the cache for the sandbox's key. A
// Worker gets that cache when it opens, and can ask for newer entries. Only the engine parses it.
//
// A job's code can forge entries, so a cache is as untrusted as that code.
import { isFile, type FileLike } from '../../lib/encoding/file-values.ts';

export const codeCacheBytesMax = 32 * 2 ** 20;

/** What an entry counts against that limit. The minimum bounds the number of messages. */
export const entryCostOf = (entryBytes: number): number => Math.max(entryBytes, 4_096);

/** From the Worker to the relay. */
export interface CodeCacheEntry {
  readonly t: 'compiled';
  readonly entry: Uint8Array;
}

/** From the relay to the page. */
export interface CodeCacheUpdate {
  readonly t: 'code-cache';
  readonly entries: FileLike;
}

/** From the Worker to the page, one at a time. The response is an 'answer' with this id. */
export const newerCodeRequest = { t: 'newer-code', id: 0 } as const;

export const isNewerCodeRequest = (data: unknown): boolean =>
  (Object(data) as Record<string, unknown>)['t'] === newerCodeRequest.t;

export function isCodeCacheEntry(data: unknown): data is CodeCacheEntry {
  const { t, entry } = Object(data) as Record<string, unknown>;
  return t === 'compiled' && entry instanceof Uint8Array;
}

export function isCodeCacheUpdate(data: unknown): data is CodeCacheUpdate {
  const { t, entries } = Object(data) as Record<string, unknown>;
  return t === 'code-cache' && isFile(entries) && entries.size <= codeCacheBytesMax;
}
