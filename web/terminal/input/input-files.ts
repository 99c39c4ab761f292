// Opens a job's input files. They are read from disk during the upload, so they may be larger than
// memory.
import { createReadStream } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, sep } from 'node:path';
import { lookup as mediaTypeOf } from 'mrmime';
import { blobOf } from '../../client/node/shared-files.ts';
import { NotTextError, textIn } from '../../data/text/split-lines.ts';
import { UsageError } from '../commands/definition.ts';
import { messageOf } from '../../client/sdk/errors.ts';

export class InputFiles {
  #spooled = 0;
  #spoolFolder: Promise<string> | undefined;

  /** `keepsFolder` names the file by its whole path. @throws UsageError if it cannot be read */
  async add(path: string, keepsFolder = false): Promise<File> {
    const found = await stat(path).catch((error: unknown) => throwReadError(error, path));
    if (found.isDirectory()) throw new UsageError(`${path} cannot be read: it is a folder.`);
    const content = await (
      found.isFile() ? blobOf(path) : this.spool(createReadStream(path))
    ).catch((error: unknown) => throwReadError(error, path));
    return new File([content], keepsFolder ? path.replaceAll(sep, '/') : basename(path), {
      type: mediaTypeOf(path) ?? '',
      lastModified: Math.floor(found.mtimeMs),
    });
  }

  /**
   * Copies a one-shot stream, such as a pipe or a request, to a temporary file that lasts until
   * `close`.
   */
  async spool(content: AsyncIterable<Uint8Array>): Promise<Blob> {
    const name = String(this.#spooled++);
    const path = join(await this.folder(), name);
    await writeFile(path, content);
    return blobOf(path);
  }

  /** A temporary folder that lasts until `close`. */
  folder(): Promise<string> {
    return (this.#spoolFolder ??= mkdtemp(join(tmpdir(), 'lull-files-')));
  }

  async close(): Promise<void> {
    if (this.#spoolFolder !== undefined)
      await rm(await this.#spoolFolder, { recursive: true, force: true });
  }
}

/** Undefined if the path cannot be reached. */
export const statOf = (path: string) => stat(path).catch(() => undefined);

export const pathExists = async (path: string): Promise<boolean> => !!(await statOf(path));

const misreadMessage = (text: string) =>
  `"${text}" is not valid UTF-8. If it is the name of a file, rename that file, for example with convmv.`;

/** Node replaces what is not UTF-8 in an argument by U+FFFD. @throws UsageError */
export async function refuseMisreadName(text: string): Promise<void> {
  if (text.includes('\uFFFD') && !(await pathExists(text)))
    throw new UsageError(misreadMessage(text));
}

/** @throws UsageError */
export const readTextFile = (file: string): Promise<string> =>
  readFile(file)
    .then(textIn)
    .catch((error: unknown) => throwReadError(error, file));

const readErrorReasons: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a folder',
  EACCES: 'permission denied',
};

/** Rethrows a read error as a UsageError with a readable message. */
export function throwReadError(error: unknown, file = 'The input'): never {
  if (error instanceof UsageError) throw error;
  if (error instanceof NotTextError) throw new UsageError(`${file}: ${error.message}`);
  const { code = '', path = file } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT' && path.includes('\uFFFD')) throw new UsageError(misreadMessage(path));
  const reason = readErrorReasons[code];
  throw new UsageError(reason ? `${path} cannot be read: ${reason}.` : messageOf(error));
}
