// Finds installed packages and their files.
import { readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';

export const isInNodeModules = (file: string): boolean => /[\\/]node_modules[\\/]/.test(file);

export const statOf = (path: string) => stat(path).catch(() => undefined);
export const isFile = async (path: string) => (await statOf(path))?.isFile() === true;

/** With slashes on every system. */
export const pathFrom = (folder: string, file: string): string =>
  relative(folder, file).replaceAll(sep, '/');

/** The package that contains `file`. */
export function packageOf(file: string): { name: string; folder: string } | undefined {
  const [folder, name] = /^.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(file) ?? [];
  return folder === undefined ? undefined : { name: name!.replace('\\', '/'), folder };
}

/** The folder of the package that `importer` would get by this name. */
export async function findPackage(name: string, importer: string): Promise<string | undefined> {
  const parent = dirname(importer);
  if (parent === importer) return undefined;
  const folder = join(parent, 'node_modules', name);
  return (await isFile(join(folder, 'package.json')))
    ? realpath(folder)
    : findPackage(name, parent);
}

/** Leaves out links, hidden files and nested packages. */
export async function filesIn(folder: string): Promise<string[]> {
  const files: string[] = [];
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.name.startsWith('.') || entry.name === 'node_modules') continue;
    if (entry.isDirectory()) files.push(...(await filesIn(join(folder, entry.name))));
    else if (entry.isFile()) files.push(join(folder, entry.name));
  }
  return files.toSorted();
}
