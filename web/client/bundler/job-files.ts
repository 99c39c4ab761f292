// What the shims need to know about a job's shared files.
import * as posix from 'pathe';

/** Each worker holds these in memory. */
const preloadedBytesMax = 128 * 2 ** 20;

/** The source of `virtual:job-files`. The bundler drops what no shim imports. */
export function jobFilesModule(sizes: ReadonlyMap<string, number>): string {
  const modelFolders = [...sizes.keys()]
    .filter((path) => posix.basename(path) === 'config.json')
    .map((path) => posix.dirname(path));
  return `export const sizes = /* @__PURE__ */ new Map(${JSON.stringify([...sizes].toSorted(([a], [b]) => (a < b ? -1 : 1)))});
export const modelFolders = ${JSON.stringify(modelFolders.toSorted())};`;
}

/**
 * The files to read in advance for `readFileSync`: all, or if they are too large, those whose names
 * are in the code.
 */
export function filesToPreload(sizes: ReadonlyMap<string, number>, code: string): string[] {
  const paths = [...sizes.keys()].filter((path) => !path.startsWith('.lull/'));
  const bytes = paths.reduce((sum, path) => sum + sizes.get(path)!, 0);
  return paths.filter((path) => bytes <= preloadedBytesMax || code.includes(posix.basename(path)));
}
