// Decides which files on disk a job shares, and by which paths. Every client follows this rule, and
// passes the cases in testing/shared-folder-cases.json.
import { openAsBlob } from 'node:fs';
import { access, constants, readdir, stat } from 'node:fs/promises';
import { basename, isAbsolute, join, posix, relative, resolve, sep } from 'node:path';
import { isHiddenPath } from '../../protocol/jobs/validate-shared-path.ts';
import { sharedFilesMax } from '../../protocol/limits.ts';
import { badInput, LullError } from '../sdk/errors.ts';

const linksShownMax = 20;

/** A file or folder on disk, and the name that the user has given it, if any. */
export type SharedRoot = readonly [path: string, name?: string | undefined];

/**
 * Opens files and folders for the option `shared`, by their paths or as `{ name: path }`. A folder's
 * hidden files and links are left out.
 * @throws LullError 'bad-input' or 'too-large'; the errors of node:fs
 */
export async function sharedFiles(
  paths: string | readonly string[] | Readonly<Record<string, string>>,
  options?: Record<string, never>,
): Promise<Record<string, File>> {
  // An ignored option that was meant to hold files back would let them be sent.
  const [option] = Object.keys(options ?? {});
  if (option !== undefined) throw badInput(`Unknown option "${option}": sharedFiles() has none.`);
  if (typeof paths === 'string') return sharedFiles([paths]);
  const sources = await findSharedFiles(
    Object.entries(paths).map(([name, path]) => (Array.isArray(paths) ? [path] : [path, name])),
    (text) => console.warn(`Lull: ${text}`),
  );
  const files: [string, File][] = [];
  for (const [name, file] of sources) {
    const lastModified = Math.floor((await stat(file)).mtimeMs);
    files.push([name, new File([await blobOf(file)], basename(file), { lastModified })]);
  }
  return Object.fromEntries(files);
}

/** Each file's absolute path, by its path in the job. Throws as `sharedFiles` does. */
export async function findSharedFiles(
  roots: readonly SharedRoot[],
  warn: (message: string) => void,
): Promise<Map<string, string>> {
  const sources = new Map<string, string>();
  for (const [root, name = defaultName(root)] of roots) {
    const isFolder = (await stat(resolve(root))).isDirectory();
    for (const inner of isFolder ? await filesIn(root, warn) : ['']) {
      const [path, file] = [join(name, inner).replaceAll(sep, '/'), resolve(root, inner)];
      if ((sources.get(path) ?? file) !== file)
        throw badInput(`Two shared files are named ${path}. Give ${root} another name.`);
      if (sources.set(path, file).size > sharedFilesMax)
        throw new LullError('too-large', `A job may share at most ${sharedFilesMax} files.`);
    }
  }
  return sources;
}

/** Relative to the working folder if it is inside, so that code finds it as it does locally. */
function defaultName(path: string): string {
  const name = relative('', path);
  return name.startsWith('..') || isAbsolute(name) ? basename(resolve(path)) : name;
}

async function filesIn(root: string, warn: (message: string) => void): Promise<readonly string[]> {
  const [folders, files, links]: [string[], string[], string[]] = [[''], [], []];
  for (const folder of folders)
    for (const entry of await readdir(resolve(root, folder), { withFileTypes: true })) {
      const path = posix.join(folder, entry.name);
      if (isHiddenPath(path)) continue;
      // It holds the results that the Python client saves for `resume=`.
      if (entry.name === 'lull-journal') continue;
      if (entry.isDirectory()) folders.push(path);
      else if (entry.isFile()) files.push(path);
      else if (entry.isSymbolicLink()) links.push(path);
    }
  // A link may lead out of the folder.
  if (links.length > 0) {
    const more = links.length > linksShownMax ? ` and ${links.length - linksShownMax} more` : '';
    const names = links.toSorted().slice(0, linksShownMax).join(', ');
    warn(`the links in ${root} are left out: ${names}${more}. To share one, name it.`);
  }
  return files.toSorted();
}

/** The file is read only when the Blob is. */
export async function blobOf(path: string): Promise<Blob> {
  // openAsBlob does not say why a file cannot be read.
  await access(path, constants.R_OK);
  const [blob, { size }] = await Promise.all([openAsBlob(path), stat(path)]);
  // Some versions of Node count a file's size in 32 bits.
  if (blob.size !== size)
    throw badInput(`${path} is too large: this version of Node reads only files below 4 GiB.`);
  return blob;
}
