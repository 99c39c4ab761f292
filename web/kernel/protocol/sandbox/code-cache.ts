// The code cache saves an engine from compiling a job's packages in every sandbox. The Worker posts
// entries, the relay appends them to the cache that it began with, and the page stores the whole
// for the next sandbox with the same key. Only the engine parses it.
//
// A job's code can forge entries, so a cache is as untrusted as that code.
import { isFile, type FileLike } from '../../lib/encoding/file-values.ts';

export const codeCacheBytesMax = 32 * 2 ** 20;

/** What an entry counts against that limit. The minimum bounds the number of messages. */
export const entryCostOf = (entry: Uint8Array): number => Math.max(entry.buffer.byteLength, 4_096);

/** From the Worker to the relay. */
export interface CodeCacheEntry {
  readonly t: 'compiled';
  readonly entry: Uint8Array;
}

/** From the relay to the page. */
export interface CodeCacheUpdate {
  readonly t: 'code-cache';
  readonly cache: FileLike;
}

export function isCodeCacheEntry(data: unknown): data is CodeCacheEntry {
  const { t, entry } = Object(data) as Record<string, unknown>;
  return t === 'compiled' && entry instanceof Uint8Array;
}

export function isCodeCacheUpdate(data: unknown): data is CodeCacheUpdate {
  const { t, cache } = Object(data) as Record<string, unknown>;
  return t === 'code-cache' && isFile(cache) && cache.size <= codeCacheBytesMax;
}
