// The ZIP archive of a workbook: XML parts, linked by relationships (ECMA-376, part 2).
import { unzipSync, ZipPassThrough, type UnzipFileInfo } from 'fflate';
import { TableError } from '../parse-grid.ts';
import { xmlElements, type XmlElement } from './xml-elements.ts';

export interface Relationship {
  readonly id: string | undefined;
  /** The last segment of the type's URI, on which all editions of the standard agree. */
  readonly type: string;
  readonly path: string;
}

const unpackedMiBMax = 64;

/** Unpacks parts on demand: pictures and pivot caches do not count towards the size limit. */
export class Archive {
  readonly #bytes: Uint8Array;
  readonly #checksums: ReadonlySet<number>;
  readonly #entries = new Map<string, UnzipFileInfo>();
  readonly #duplicates = new Set<string>();
  readonly #unpacked = new Map<string, Uint8Array>();
  #unpackedBytes = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#checksums = listedChecksums(bytes);
    unzipSync(bytes, {
      filter: (entry) => {
        const path = resolve(entry.name, '/');
        if (this.has(path)) this.#duplicates.add(path);
        this.#entries.set(path, entry);
        return false;
      },
    });
  }

  has(path: string): boolean {
    return this.#entries.has(path);
  }

  elements(path: string, ...names: string[]): Iterable<XmlElement> {
    return xmlElements(this.#unpacked.get(path) ?? this.#unpack(path), names);
  }

  /** @param source the path of a part, or "/" for the archive itself */
  relationships(source: string): Relationship[] {
    const path = source.replace(/[^/]*$/, '_rels/$&.rels');
    if (!this.has(path)) return [];
    return Array.from(
      this.elements(path, 'Relationship'),
      ({ attributes: { Id, Type = '', Target = '' } }) => ({
        id: Id,
        type: Type.slice(Type.lastIndexOf('/') + 1),
        path: resolve(Target, source),
      }),
    );
  }

  #unpack(path: string): Uint8Array {
    const entry = this.#entries.get(path);
    if (entry === undefined) throw new Error(`${path} is missing`);
    if (this.#duplicates.has(path)) throw new Error(`${path} occurs twice`);
    const mebibytes = Math.ceil((this.#unpackedBytes + entry.originalSize) / 2 ** 20);
    if (mebibytes > unpackedMiBMax)
      throw new TableError(
        `The workbook unpacks to at least ${mebibytes} MiB, and the limit is ${unpackedMiBMax} MiB. Save the sheet as CSV.`,
      );
    this.#unpackedBytes += entry.originalSize;
    const part = unzipSync(this.#bytes, { filter: ({ name }) => name === entry.name })[entry.name]!;
    if (!this.#checksums.has(crc32(part))) throw new Error(`${path} has a wrong checksum`);
    this.#unpacked.set(path, part);
    return part;
  }
}

/** Paths ignore case, and some writers on Windows use backslashes. */
const resolve = (path: string, base: string): string =>
  new URL(path.replaceAll('\\', '/'), `file://${base}`).pathname.toLowerCase();

/** The CRC-32 fields of the central directory, which fflate neither verifies nor exposes. */
function listedChecksums(zip: Uint8Array): Set<number> {
  const [headerSignature, crcOffset] = [0x02_01_4b_50, 16];
  const view = new DataView(zip.buffer, zip.byteOffset, zip.length);
  const checksums = new Set<number>();
  for (let at = 0; at + crcOffset + 4 <= zip.length; at++)
    if (view.getUint32(at, true) === headerSignature)
      checksums.add(view.getInt32(at + crcOffset, true));
  return checksums;
}

function crc32(bytes: Uint8Array): number {
  const entry = new ZipPassThrough('');
  entry.ondata = () => {};
  entry.push(bytes, true);
  return entry.crc;
}
