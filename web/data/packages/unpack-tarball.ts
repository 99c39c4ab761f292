// Unpacks an npm tarball in memory. The file is a stranger's, so its sizes and paths are checked.
import { Gunzip } from 'fflate';
import { concatBytes, equalBytes } from '../../lib/bytes/bytes.ts';
import { PackageError } from './package-error.ts';

type Bytes = Uint8Array<ArrayBuffer>;
export type PackageFiles = ReadonlyMap<string, Bytes>;

/** Deflate expands at most about a thousandfold, so a bomb is noticed within 16 MiB. */
const sliceBytes = 2 ** 14;
const blockBytes = 512;
const decoder = new TextDecoder();

/**
 * Returns the regular files, by their path in the package. Links are ignored, as npm does.
 * @param charge receives the size of each inflated chunk, and may throw a `PackageError`
 * @throws PackageError
 */
export function unpackTarball(
  title: string,
  tarball: Bytes,
  charge: (bytes: number) => void = () => undefined,
): PackageFiles {
  const files = new Map<string, Bytes>();
  try {
    for (const [path, bytes] of regularFilesIn(inflate(tarball, charge))) {
      const parts = path.split(/[/\\]/).filter((part) => part !== '' && part !== '.');
      if (parts.includes('..') || /^[/\\]/.test(path))
        throw new Error('a path in it leaves its folder');
      // The top folder is usually `package`, but may have any name.
      if (parts.length > 1) files.set(parts.slice(1).join('/'), bytes);
    }
  } catch (error) {
    throw error instanceof PackageError ? error : badArchive(title, (error as Error).message);
  }
  return files;
}

export const badArchive = (title: string, cause: string): PackageError =>
  new PackageError('bad-archive', `${title} cannot be unpacked (${cause}). Name another version.`);

function inflate(tarball: Bytes, charge: (bytes: number) => void): Bytes {
  const chunks: Uint8Array[] = [];
  const gunzip = new Gunzip((chunk) => {
    charge(chunk.length);
    chunks.push(chunk);
  });
  try {
    for (let at = 0; at < tarball.length; at += sliceBytes)
      gunzip.push(tarball.subarray(at, at + sliceBytes), at + sliceBytes >= tarball.length);
  } catch (error) {
    // Some programs pad the compressed file. npm ignores whatever follows a complete archive.
    const end = concatBytes(chunks.slice(-3)).subarray(-blockBytes);
    if (error instanceof PackageError || !equalBytes(end, new Uint8Array(blockBytes))) throw error;
  }
  return concatBytes(chunks);
}

/** Reads the ustar format of POSIX, with the long names of pax and of GNU tar. */
function* regularFilesIn(tar: Bytes): Generator<[path: string, bytes: Bytes]> {
  let longName: string | undefined;
  for (let at = 0; at + blockBytes <= tar.length && tar[at] !== 0;) {
    const field = (offset: number, length: number) =>
      textOf(tar.subarray(at + offset, at + offset + length));
    const [name, type, octalSize] = [field(0, 100), field(156, 1), field(124, 12).trim()];
    const prefix = field(257, 6) === 'ustar' ? field(345, 155) : '';
    const [start, size] = [at + blockBytes, Number(`0o0${octalSize}`)];
    if (!(start + size <= tar.length)) throw new Error('it is damaged or cut short');
    const content = tar.subarray(start, start + size);
    at = start + Math.ceil(size / blockBytes) * blockBytes;
    if (type === 'x') longName = /^\d+ path=(.*)$/m.exec(textOf(content))?.[1];
    else if (type === 'L') longName = textOf(content);
    else {
      const path = longName ?? (prefix === '' ? name : `${prefix}/${name}`);
      if (['', '0', '7'].includes(type) && !path.endsWith('/')) yield [path, content];
      longName = undefined;
    }
  }
}

const textOf = (bytes: Bytes): string => decoder.decode(bytes).split('\0', 1)[0]!;
