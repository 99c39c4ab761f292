// Decides which objects hold a job's shared files. A manifest names few objects and a store holds
// few, so a large folder is concatenated into packs, with one listing (values/pack-listing.ts).
import { packBlockBytes, segmentBytes, sharedObjectsMax } from '../../../protocol/limits.ts';
import type { SharedFile } from '../../../protocol/jobs/job-manifest.ts';
import { encodeListing, foldersOf, listingBytesMax } from '../../../data/values/pack-listing.ts';
import { badInput, LullError } from '../errors.ts';
import { concatenatedSegments, sizeOf, type Content } from '../storage/concatenated-segments.ts';
import { objectBytesMax, type SegmentSource } from '../storage/put-get-objects.ts';
import type { ObjectRef } from '../../api/types.ts';
import { isObjectRef, type SharedFileInput } from './list-shared-files.ts';

export interface NewSharedObject extends Omit<SharedFile, 'object'> {
  readonly type: string;
  readonly segments: SegmentSource;
}
export type SharedObjectInput =
  | NewSharedObject
  | (Pick<SharedFile, 'role' | 'path'> & { readonly stored: ObjectRef });

interface LocalFile extends Omit<SharedFile, 'object'> {
  readonly content: Content;
}

/** A pack is sent again if one of its files changes. A larger file is a pack by itself. */
const packBytes = 64 * 1024 * 1024;
/** Every item probably needs so few files, however large they are. */
const fewFilesMax = 20;

/** One object for each file. @throws LullError 'too-large' */
export function looseObjects(files: readonly SharedFileInput[]): SharedObjectInput[] {
  checkObjectCount(files.length);
  return files.map(({ role, path, data }) => {
    if (isObjectRef(data)) return { role, path, stored: data };
    const { content, ...file } = localFile({ role, path, data });
    const type = content instanceof Blob ? content.type : '';
    return { ...file, type, segments: () => concatenatedSegments([content], segmentBytes) };
  });
}

/**
 * `loosePaths` are never packed, because a donor's page reads them.
 * @throws LullError 'too-large'; 'bad-input' for conflicting paths
 */
export function packedObjects(
  files: readonly SharedFileInput[],
  loosePaths: readonly string[] = [],
): SharedObjectInput[] {
  const isPackable = ({ role, path, data }: SharedFileInput) =>
    role === 'data' && !isObjectRef(data) && !loosePaths.includes(path);
  const packable = files.filter(isPackable).map(localFile);
  const isLarge = packable.length > fewFilesMax && totalBytes(packable) > packBytes;
  if (files.length <= sharedObjectsMax && !isLarge) return looseObjects(files);
  checkFolders(files);
  const packs = splitIntoPacks(packable);
  const objects = [
    ...looseObjects([...files.filter((file) => !isPackable(file)), listingOf(packs)]),
    ...packs.map(packObject),
  ];
  checkObjectCount(objects.length);
  return objects;
}

function localFile({ role, path, data }: SharedFileInput): LocalFile {
  const content = typeof data === 'string' ? new TextEncoder().encode(data) : (data as Content);
  const bytes = sizeOf(content);
  if (bytes > objectBytesMax)
    throw new LullError(
      'too-large',
      `${path}: A shared file must be at most ${objectBytesMax / 2 ** 30} GiB; this one is ${bytes} bytes.`,
    );
  const modified = role === 'data' && data instanceof File ? Math.floor(data.lastModified) : 0;
  return { role, path, bytes, content, ...(modified > 0 && { modified }) };
}

const totalBytes = (files: readonly LocalFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

function splitIntoPacks(files: readonly LocalFile[]): LocalFile[][] {
  const packs: LocalFile[][] = [];
  let room = -1;
  for (const file of files) {
    if (file.bytes > room) {
      packs.push([]);
      room = packBytes;
    }
    packs.at(-1)!.push(file);
    room -= file.bytes;
  }
  return packs;
}

function listingOf(packs: readonly (readonly LocalFile[])[]): SharedFileInput {
  const data = encodeListing(
    packs.map((pack) => pack.map(({ path, bytes, modified = 0 }) => [path, bytes, modified])),
  );
  if (data.length > listingBytesMax)
    throw new LullError(
      'too-large',
      `The paths of the shared files must be at most ${listingBytesMax / 2 ** 20} MiB in all.`,
    );
  return { role: 'listing', path: 'shared-files.json', data };
}

function packObject(files: readonly LocalFile[], index: number): NewSharedObject {
  const bytes = totalBytes(files);
  // A donor fetches whole segments, so small files get small ones.
  const size = bytes / files.length < segmentBytes ? packBlockBytes : segmentBytes;
  const contents = files.map(({ content }) => content);
  const segments = () => concatenatedSegments(contents, size);
  return { role: 'pack', path: `shared-files-${index + 1}.pack`, bytes, type: '', segments };
}

function checkFolders(files: readonly SharedFileInput[]): void {
  try {
    foldersOf(files.flatMap(({ role, path }) => (role === 'data' ? [path] : [])));
  } catch (error) {
    throw badInput((error as Error).message);
  }
}

function checkObjectCount(count: number): void {
  if (count > sharedObjectsMax)
    throw new LullError(
      'too-large',
      `The shared files need ${count} objects, and the limit is ${sharedObjectsMax}. Each program, package, result of put() and file of an app is one. Other files are packed, up to ${packBytes / 2 ** 20} MiB in one.`,
    );
}
