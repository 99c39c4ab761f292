// The listing of a job's packed files, as JSON: for each pack, the path, size and date of its files.
// A pack is their concatenation, so a listing has no offsets or object ids that could point elsewhere.
import { isSharedPath } from '../../protocol/jobs/validate-shared-path.ts';
import { sharedFilesMax, sharedFoldersMax } from '../../protocol/limits.ts';

/** `modified` is in ms since 1970. */
type ListingEntry = readonly [path: string, bytes: number, modified?: number];
export type PackListing = readonly (readonly ListingEntry[])[];

export const listingBytesMax = 32 * 1024 * 1024;

export interface ListedFolder {
  /** Its position in the result of `foldersOf`. */
  readonly index: number;
  /** A file is its position among the paths. */
  readonly entries: Map<string, ListedFolder | number>;
}

export const encodeListing = (listing: PackListing): Uint8Array =>
  new TextEncoder().encode(JSON.stringify(listing));

/**
 * Checked by hand, because the sandbox's script has no schema library.
 * @throws Error unless it describes packs of exactly these sizes
 */
export function parseListing(bytes: Uint8Array, packSizes: readonly number[]): PackListing {
  const listing: unknown = JSON.parse(new TextDecoder().decode(bytes));
  const isValid =
    Array.isArray(listing) &&
    listing.length === packSizes.length &&
    listing.every((pack, index) => isPack(pack, packSizes[index]!)) &&
    listing.flat().length <= sharedFilesMax;
  if (!isValid) throw new Error('The listing of the shared files is invalid.');
  return listing as PackListing;
}

const isPack = (pack: unknown, size: number): boolean =>
  Array.isArray(pack) &&
  pack.every(isFile) &&
  pack.reduce((sum, [, bytes]) => sum + bytes, 0) === size;

const isFile = (file: unknown): file is ListingEntry =>
  Array.isArray(file) &&
  typeof file[0] === 'string' &&
  isSharedPath(file[0]) &&
  Number.isSafeInteger(file[1]) &&
  file[1] >= 0 &&
  Number.isSafeInteger(file[2] ?? 0);

/**
 * The folders that hold these files, the root first.
 * @throws Error if two paths conflict, or there are too many folders
 */
export function foldersOf(paths: readonly string[]): ListedFolder[] {
  const folders: ListedFolder[] = [{ index: 0, entries: new Map() }];
  for (const [file, path] of paths.entries()) {
    const names = path.split('/');
    const fileName = names.pop()!;
    let { entries } = folders[0]!;
    for (const name of names) {
      let next = entries.get(name);
      if (typeof next === 'number') throw conflictAt(path);
      if (next === undefined) {
        if (folders.length > sharedFoldersMax)
          throw new Error(`A job may share at most ${sharedFoldersMax} folders.`);
        next = { index: folders.length, entries: new Map() };
        folders.push(next);
        entries.set(name, next);
      }
      ({ entries } = next);
    }
    if (entries.has(fileName)) throw conflictAt(path);
    entries.set(fileName, file);
  }
  return folders;
}

const conflictAt = (path: string): Error =>
  new Error(`The path "${path}" conflicts with another shared file or folder.`);
