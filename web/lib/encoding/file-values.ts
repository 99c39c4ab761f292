// Files and images as item values. A browser reads files asynchronously, but values are encoded
// synchronously, so the bytes of a file that was read or created here are cached for its lifetime.
// In a job's Worker, Blob and File are the classes from worker/sandbox/in-memory-blobs.ts.

/** The part of Blob and File used here. */
export interface FileLike {
  readonly size: number;
  readonly type: string;
  readonly name?: string;
  readonly lastModified?: number;
  arrayBuffer(): Promise<ArrayBuffer>;
}

interface FileOptions {
  readonly type: string;
  readonly lastModified?: number;
}
declare const Blob: new (parts: readonly Uint8Array[], options: FileOptions) => FileLike;
declare const File: new (
  parts: readonly Uint8Array[],
  name: string,
  options: FileOptions,
) => FileLike;

/** The part of ImageData used here. */
export interface Picture {
  readonly data: Uint8ClampedArray;
  readonly width: number;
  readonly height: number;
  readonly colorSpace: string;
  readonly pixelFormat?: string;
}
export const isPicture = (value: unknown): value is Picture =>
  Object.prototype.toString.call(value) === '[object ImageData]';

const bytesOf = new WeakMap<object, Uint8Array>();

export const isFile = (value: unknown): value is FileLike =>
  typeof value === 'object' &&
  value !== null &&
  'arrayBuffer' in value &&
  /(?:Blob|File)\]$/.test(Object.prototype.toString.call(value));

/** The file's bytes; undefined if it has not been read yet. */
export const fileBytes = (file: FileLike): Uint8Array | undefined => bytesOf.get(file);

export const cacheFileBytes = (file: object, bytes: Uint8Array): void =>
  void bytesOf.set(file, bytes);

/** Makes a File, or a Blob if `name` is undefined. It holds a copy of `bytes`. */
export function makeFile(
  bytes: Uint8Array,
  name: string | undefined,
  options: FileOptions,
): FileLike {
  const made = name === undefined ? new Blob([bytes], options) : new File([bytes], name, options);
  if (!bytesOf.has(made)) cacheFileBytes(made, new Uint8Array(bytes));
  return made;
}

/**
 * Reads the files that have not been read yet.
 * @throws Error when a file cannot be read, for example because it changed on disk
 */
export async function readFiles(files: Iterable<FileLike>): Promise<void> {
  for (const file of files)
    if (!bytesOf.has(file)) cacheFileBytes(file, new Uint8Array(await file.arrayBuffer()));
}

/** Every file inside a value, at any depth, in order. One that occurs twice is listed once. */
export function filesIn(root: unknown): FileLike[] {
  const seen = new Set<object>();
  const left = [root];
  while (left.length > 0) {
    const value = left.pop();
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) continue;
    if (seen.size === seen.add(value).size || isFile(value)) continue;
    const parts = value instanceof Map || value instanceof Set ? [...value] : Object.values(value);
    for (let at = parts.length - 1; at >= 0; at--) left.push(parts[at]);
  }
  return [...seen].filter(isFile);
}
