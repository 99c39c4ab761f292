// Caches the stoppable forms of programs on disk, because rewriting takes seconds to minutes.
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ProgramRewriter } from '../../sdk/runtimes/make-programs-stoppable.ts';

const cacheBytesMax = 512 * 2 ** 20;

/**
 * `version` must change with the rewriter. A cache that cannot be read or written only costs time.
 */
export function cachedRewrite(
  rewrite: ProgramRewriter,
  folder: string,
  version: () => Promise<Uint8Array>,
): ProgramRewriter {
  return async (program, onProgress, signal) => {
    const key = createHash('sha256')
      .update(await version())
      .update(program)
      .digest('hex');
    const file = join(folder, `${key}.wasm`);
    const cached = await readFile(file).catch(() => undefined);
    if (cached !== undefined) {
      await utimes(file, new Date(), new Date()).catch(() => undefined);
      return { ok: true, program: new Uint8Array(cached) };
    }
    const made = await rewrite(program, onProgress, signal);
    if (made.ok) await store(folder, file, made.program).catch(() => undefined);
    return made;
  };
}

async function store(folder: string, file: string, program: Uint8Array): Promise<void> {
  await mkdir(folder, { recursive: true });
  const partial = join(folder, `${randomUUID()}.partial`);
  try {
    await writeFile(partial, program, { flush: true });
    await rename(partial, file);
  } finally {
    await rm(partial, { force: true });
  }
  await evictLeastRecentlyUsed(folder);
}

async function evictLeastRecentlyUsed(folder: string): Promise<void> {
  const paths = (await readdir(folder)).map((name) => join(folder, name));
  const files = await Promise.all(paths.map(async (path) => ({ path, stats: await stat(path) })));
  let left = cacheBytesMax;
  for (const { path, stats } of files.toSorted((a, b) => b.stats.mtimeMs - a.stats.mtimeMs))
    if ((left -= stats.size) < 0) await rm(path, { force: true });
}
