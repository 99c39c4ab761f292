// Reads one bundle (shard-bundle.ts). It is untrusted, so every length is checked, and
// every member is verified against its id.
import { concatBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import { objectId, type ObjectId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import { decodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { bundleObjectsMax } from '../../../../protocol/limits.ts';
import type { Digest } from '../../../../platform/ports.ts';
import {
  bundleIndexBytesMax,
  bundleIndexSchema,
  bundleTrailerBytes,
  shardBundleType,
} from '../../../../protocol/objects/shard-bundle.ts';
import { isSmall } from '../coding/layout.ts';
import type { ObjectReader } from './object-reader.ts';
import { leafHash } from '../coding/leaf-hash.ts';
import { idOfManifest, parseManifest, type EncodedManifest } from '../coding/manifest-codec.ts';

interface BundleEntry {
  readonly dataAt: number;
  readonly dataBytes: number;
  readonly manifestAt: number;
  readonly manifestBytes: number;
}

export class ShardBundleReader {
  readonly inlined = new Map<ObjectId, BundleEntry>();
  referenced: readonly ObjectId[] = [];
  #headerAt = 0;
  #headerBytes = 0;

  private constructor(
    private readonly digest: Digest,
    private readonly objectReader: ObjectReader,
    readonly id: ObjectId,
  ) {}

  /** Fetches the index. @throws FaultError 'malformed', 'not-found' */
  static async open(
    digest: Digest,
    objectReader: ObjectReader,
    id: ObjectId,
  ): Promise<ShardBundleReader> {
    const reader = new ShardBundleReader(digest, objectReader, id);
    await reader.#readIndex();
    return reader;
  }

  get count(): number {
    return this.inlined.size + this.referenced.length;
  }

  header(): Promise<Uint8Array> {
    return this.#read(this.#headerAt, this.#headerBytes);
  }

  async manifest(member: ObjectId, pin = false): Promise<EncodedManifest> {
    const { manifestAt, manifestBytes, dataBytes } = this.inlined.get(member)!;
    const bytes = await this.#read(manifestAt, manifestBytes, pin);
    const manifest =
      (await idOfManifest(this.digest, bytes)) === member ? parseManifest(bytes) : undefined;
    if (manifest?.size !== dataBytes || !isSmall(manifest))
      throw this.#invalid(`the manifest of ${member} does not match its entry`);
    return { manifest, bytes };
  }

  /**
   * The member's only segment; undefined if it has none. `pin` caches everything needed to read it
   * again after a reload.
   */
  async data(member: ObjectId, pin: boolean): Promise<Uint8Array | undefined> {
    const { dataAt, dataBytes } = this.inlined.get(member)!;
    const [{ manifest }, data] = await Promise.all([
      this.manifest(member, pin),
      this.#read(dataAt, dataBytes, pin),
    ]);
    const [segment] = manifest.segments;
    if (segment === undefined) return undefined;
    if ((await leafHash(this.digest, data)) !== segment.hash)
      throw this.#invalid(`the data of ${member} does not match its hash`);
    if (pin)
      for (const { index } of await this.#segmentsIn(this.#headerAt, Infinity))
        await this.objectReader.pin(this.id, index);
    return data;
  }

  async #readIndex(): Promise<void> {
    const { type, size } = await this.objectReader.manifest(this.id);
    const trailerAt = size - bundleTrailerBytes;
    if (type !== shardBundleType || trailerAt < 0)
      throw this.#invalid('the object is not a bundle');
    const trailer = await this.#read(trailerAt, bundleTrailerBytes);
    const indexBytes = new DataView(trailer.buffer, trailer.byteOffset).getUint32(0, true);
    if (indexBytes > Math.min(trailerAt, bundleIndexBytesMax))
      throw this.#invalid('its index is too long');
    const parsed = parse(
      bundleIndexSchema,
      decodeWire(await this.#read(trailerAt - indexBytes, indexBytes)),
    );
    if (!parsed.success) throw this.#invalid('its index cannot be parsed');
    const { headerBytes, inlined, referenced } = parsed.output;
    let dataAt = 0;
    let manifestAt = inlined.reduce((sum, [, dataBytes]) => sum + dataBytes, 0);
    for (const [id, dataBytes, manifestBytes] of inlined) {
      this.inlined.set(objectId(hexOf(id)), { dataAt, dataBytes, manifestAt, manifestBytes });
      dataAt += dataBytes;
      manifestAt += manifestBytes;
    }
    this.referenced = referenced.map((id) => objectId(hexOf(id)));
    this.#headerAt = manifestAt;
    this.#headerBytes = headerBytes;
    if (manifestAt + headerBytes + indexBytes !== trailerAt)
      throw this.#invalid('its index does not add up to its size');
    if (this.count > bundleObjectsMax)
      throw this.#invalid(`it lists more than ${bundleObjectsMax} objects`);
  }

  async #segmentsIn(from: number, end: number) {
    let next = 0;
    return (await this.objectReader.manifest(this.id)).segments.flatMap(({ size }, index) => {
      const start = next;
      next += size;
      return Math.max(start, from) < Math.min(next, end) ? [{ index, start, size }] : [];
    });
  }

  async #read(from: number, length: number, pin = false): Promise<Uint8Array> {
    const end = from + length;
    const reads = (await this.#segmentsIn(from, end)).map(async ({ index, start, size }) => {
      const chunks = await this.objectReader.chunks(this.id, index, pin);
      if (totalLength(chunks) !== size) throw this.#invalid(`segment ${index} has the wrong size`);
      let at = start;
      return chunks.map((chunk) => {
        const view = chunk.subarray(Math.max(0, from - at), Math.max(0, end - at));
        at += chunk.length;
        return view;
      });
    });
    return concatBytes((await Promise.all(reads)).flat());
  }

  #invalid(cause: string): FaultError {
    return new FaultError('malformed', `Bundle ${this.id} is invalid: ${cause}.`);
  }
}
