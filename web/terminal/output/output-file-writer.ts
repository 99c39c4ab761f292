// Writes the output files of programs for `--out`: one folder per item, named after the item. No
// two items share a folder.
import { existsSync } from 'node:fs';
import { lstat, mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isSharedPath } from '../../protocol/jobs/validate-shared-path.ts';
import { Quarantine, quarantinedPath } from './quarantine.ts';
import { causeOf, OutputError } from './stdout-writer.ts';
import type { ItemOutputFile } from './formatted-result-stream.ts';

const nameBytesMax = 255;
/** Drives, streams, wildcards, devices, and aliases of other names. */
const specialOnWindows = /[:<>"|?*]|[. ]$|^(con\w*\$|con|prn|aux|nul|(com|lpt)[\d¹²³]) *(\.|$)/i;
/** What a file's name can cause, unlike a full disk. */
const nameErrors = new Set([
  'EEXIST',
  'EILSEQ',
  'EINVAL',
  'EISDIR',
  'ENAMETOOLONG',
  'ENOENT',
  'ENOTDIR',
]);

const isValidPath = (path: string): boolean =>
  isSharedPath(path) &&
  !(process.platform === 'win32' && path.split('/').some((name) => specialOnWindows.test(name)));

/** One file cannot be written under its name. Others still can. */
export class RefusedFileError extends OutputError {}

export interface ItemNames {
  /** Undefined for unnamed items, and past the input that has been read so far. */
  nameOf(index: number): string | undefined;
  /** Reports an item whose name could not be used. */
  renamed(index: number, folder: string): void;
  /** Reports that an existing file was moved out of the way. */
  backedUp(index: number, backup: string): void;
  /** Reports that the file `path` was saved as `file`, where nothing runs it. */
  quarantined(index: number, path: string, file: string): void;
  /**
   * For `lull results`, which numbers its folders: whether `lull run` would have used that number
   * as another item's name.
   */
  isNameOfAnother?(index: number): Promise<boolean>;
}

export class OutputFileWriter {
  readonly #folders = new Map<number, string>();
  /**
   * The first item of each name. It owns the name even if it writes nothing, so folders do not
   * depend on which items finish.
   */
  readonly #owners = new Map<string, number>();
  #namesRead = 0;
  /** The paths in use, grouped by their case-folded form. */
  readonly #claimed = new Map<string, string[]>();
  readonly #quarantine: Quarantine;

  constructor(
    private readonly folder: string,
    private readonly items: ItemNames,
  ) {
    this.#quarantine = new Quarantine(folder, process.env);
  }

  /** @throws OutputError */
  async write({ index, path, bytes }: ItemOutputFile): Promise<void> {
    // The path comes from an untrusted donor.
    if (!isValidPath(path))
      throw new RefusedFileError(
        `Item ${index} wrote a file whose path is not valid inside ${this.folder}: ${JSON.stringify(path)}.`,
      );
    const folder = await this.#folderOf(index);
    const names = [basename(folder), ...path.split('/')];
    const isQuarantined =
      this.#quarantine.applies(names, bytes) || (await followsLink(folder, path));
    const file = isQuarantined
      ? join(this.folder, quarantinedPath(names.join('/')))
      : join(folder, path);
    if (!(await this.#claim(file)))
      throw new RefusedFileError(
        `${file} would overwrite another file of item ${index}: this file system does not distinguish their names.`,
      );
    const replaces = await hasOtherContent(file, bytes);
    if (replaces && (await this.items.isNameOfAnother?.(index)))
      throw new OutputError(
        `${file} may belong to the item named "${index}", not to item number ${index}. Use a new folder for --out.`,
      );
    try {
      if (!isQuarantined) await mkdir(folder, { recursive: true });
      await mkdir(dirname(file), { recursive: true });
      if (replaces) this.items.backedUp(index, await backUp(file));
      await writeWhole(file, bytes);
    } catch (error) {
      const message = `${file} cannot be written: ${causeOf(error)}.`;
      const isNameError =
        nameErrors.has((error as NodeJS.ErrnoException).code ?? '') && existsSync(folder);
      throw isNameError ? new RefusedFileError(message) : new OutputError(message);
    }
    if (isQuarantined) this.items.quarantined(index, path, file);
  }

  /** The first unused of: the item's name, its index, and its index prefixed with "item-". */
  async #folderOf(index: number): Promise<string> {
    const cached = this.#folders.get(index);
    if (cached !== undefined) return cached;
    this.#readNames();
    const isFree = async (name: string) =>
      (this.#owners.get(name) ?? index) === index && this.#claim(join(this.folder, name));
    const preferred = basename(this.items.nameOf(index) ?? String(index));
    let name = preferred;
    if (!(isValidPath(name) && Buffer.byteLength(name) <= nameBytesMax && (await isFree(name)))) {
      name = String(index);
      while (!(await isFree(name))) name = `item-${name}`;
    }
    const folder = join(this.folder, name);
    if (name !== preferred) this.items.renamed(index, folder);
    this.#folders.set(index, folder);
    return folder;
  }

  #readNames(): void {
    for (; ; this.#namesRead++) {
      const name = this.items.nameOf(this.#namesRead);
      if (name === undefined) return;
      if (!this.#owners.has(basename(name))) this.#owners.set(basename(name), this.#namesRead);
    }
  }

  /**
   * False if the path is in use. File systems differ on case, Unicode normalisation and trailing
   * dots, so similar paths are compared on disk.
   */
  async #claim(path: string): Promise<boolean> {
    const folded = path
      .normalize('NFC')
      .toLowerCase()
      .toUpperCase()
      .replace(/[. ]+$/, '');
    const similar = this.#claimed.get(folded) ?? [];
    for (const other of similar)
      if (other === path || (await isSameFile(path, other))) return false;
    this.#claimed.set(folded, [...similar, path]);
    return true;
  }
}

/** A link to an existing file does not count, because it is backed up like that file. */
async function followsLink(folder: string, path: string): Promise<boolean> {
  let reached = folder;
  for (const name of path.split('/')) {
    reached = join(reached, name);
    const entry = await lstat(reached).catch(() => undefined);
    if (entry?.isSymbolicLink())
      return readFile(reached).then(
        () => false,
        () => true,
      );
  }
  return false;
}

/** A file that a full disk has cut short would pass for a result. */
async function writeWhole(file: string, bytes: Uint8Array): Promise<void> {
  try {
    await writeFile(file, bytes);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === 'write') await rm(file, { force: true });
    throw error;
  }
}

/**
 * Like `cp --backup=numbered`: a script that runs again finds its new results in the usual place,
 * and the earlier ones survive.
 */
async function backUp(file: string): Promise<string> {
  for (let number = 1; ; number++) {
    const backup = `${file}.~${number}~`;
    if (existsSync(backup)) continue;
    await rename(file, backup);
    return backup;
  }
}

const isSameFile = (a: string, b: string): Promise<boolean> =>
  Promise.all([stat(a, { bigint: true }), stat(b, { bigint: true })]).then(
    ([first, second]) => first.dev === second.dev && first.ino === second.ino,
    () => false,
  );

const hasOtherContent = (file: string, bytes: Uint8Array): Promise<boolean> =>
  readFile(file).then(
    (existing) => !existing.equals(bytes),
    () => false,
  );
