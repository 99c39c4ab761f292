/// <reference types="node" />
// A code cache for test donors that parallel and later runs share, so that each module of pandas or
// SciPy is compiled once. An entry's key is a hash of its source, so none goes stale.
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { version } from 'pyodide';
import { cachedBuild } from '../../../e2e/harness/build-cache.ts';
import type { CodeCacheEntries } from './node-worker.ts';

const keyBytes = 16;

export async function bytecodeOnDisk(): Promise<CodeCacheEntries> {
  const formatSources = ['bytecode-cache.ts', 'cached_imports.py'].map((name) =>
    readFileSync(new URL(`../python/${name}`, import.meta.url)),
  );
  const folder = await cachedBuild('bytecode', [version, ...formatSources], async () => undefined);
  const loaded = new Map<string, Uint8Array>();
  return {
    all() {
      for (const key of readdirSync(folder))
        if (key.length === keyBytes && !loaded.has(key))
          loaded.set(key, readFileSync(join(folder, key)));
      return [...loaded.values()];
    },
    add(entry) {
      const key = new TextDecoder().decode(entry.subarray(0, keyBytes));
      // Another donor may be reading the folder.
      const temporary = join(folder, randomUUID());
      writeFileSync(temporary, entry);
      renameSync(temporary, join(folder, key));
    },
  };
}
