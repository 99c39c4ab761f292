// Hashes the build's inputs, to detect a stale build and to name its packages. Must be fast: every
// command in a checkout waits for it.
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The site shows the examples of these pages of the manual. */
const singleFiles = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'vite.config.ts',
  'docs/guides/javascript.md',
  'docs/reference/sdk.md',
  'docs/reference/python-jobs.md',
  'docs/reference/programs.md',
  'docs/reference/cli.md',
  'docs/reference/http.md',
  'web/python/pyproject.toml',
];
const sourceFolders = ['web', 'worker', 'signaling'];
const copiedFolders = ['public', 'web/dev/build/licenses'];
const sourceName = /(?<!\.test)\.(?:tsx?|mjs|css|html|py|svg)$|^tsconfig\.json$/;
const skippedFolder = /^(?:\..*|node_modules|__pycache__|testing|tests|runners)$/;

/**
 * A SHA-256 of the paths and contents of the build's inputs. They are read only if a size or a
 * timestamp has changed since the last call.
 * @param {string} root
 */
export function inputsHash(root) {
  const paths = inputsOf(root);
  const cachePath = join(root, 'node_modules', '.cache', 'lull-inputs.txt');
  const stats = paths.map((path) => {
    const found = statSync(`${root}/${path}`, { throwIfNoEntry: false });
    return `${path}\0${found?.size}\0${found?.ctimeMs}`;
  });
  const fingerprint = createHash('sha256').update(stats.join('\0')).digest('hex');
  const [cachedFor, cached] = bytesOf(cachePath).toString().split(' ');
  if (cachedFor === fingerprint && cached?.length === fingerprint.length) return cached;

  const hash = createHash('sha256');
  for (const path of paths) {
    const bytes = bytesOf(join(root, path));
    hash.update(`${path}\0${bytes.length}\0`).update(bytes);
  }
  const digest = hash.digest('hex');
  try {
    mkdirSync(dirname(cachePath), { recursive: true });
    writeFileSync(cachePath, `${fingerprint} ${digest}`);
  } catch {
    // A read-only checkout works without the cache.
  }
  return digest;
}

/** @param {string} root */
function inputsOf(root) {
  const paths = [...singleFiles];
  /** @param {string} folder @param {(name: string) => boolean} isInput */
  const walk = (folder, isInput) => {
    for (const entry of readdirSync(`${root}/${folder}`, { withFileTypes: true })) {
      if (entry.isDirectory()) {
        if (!skippedFolder.test(entry.name)) walk(`${folder}/${entry.name}`, isInput);
      } else if (isInput(entry.name)) paths.push(`${folder}/${entry.name}`);
    }
  };
  for (const folder of sourceFolders) walk(folder, (name) => sourceName.test(name));
  // The build itself writes public/lull.py.
  for (const folder of copiedFolders)
    walk(folder, (name) => name !== 'lull.py' && !name.startsWith('.'));
  return paths.sort();
}

/**
 * A file may vanish before it is read, for example while an editor saves it.
 * @param {string} path
 */
function bytesOf(path) {
  try {
    return readFileSync(path);
  } catch {
    return '';
  }
}
