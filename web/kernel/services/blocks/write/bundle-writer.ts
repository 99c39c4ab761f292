// Packs objects into the segments of a bundle (shard-bundle.ts).
import { bytesOfHex, concatBytes } from '../../../../lib/bytes/bytes.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { encodeLarge } from '../../../../lib/encoding/wire-codec.ts';
import { ignoreFault } from '../../../../lib/outcome.ts';
import { segmentBytes, smallBytesMax } from '../../../../protocol/limits.ts';
import {
  bundleTrailerBytes,
  inlinedManifestBytesMax,
  type ShardBundleIndex,
} from '../../../../protocol/objects/shard-bundle.ts';
import { isSmall } from '../coding/layout.ts';
import type { ShardBundleCache } from '../read/bundle-cache.ts';

/** Objects fetched at once: at most 8 MiB. */
const batchSize = 128;

/** Yields the bundle's segments, and adds the objects that could not be read to `missing`. */
export async function* packBundle(
  source: ShardBundleCache,
  isAvailable: (id: ObjectId) => Promise<boolean>,
  objects: readonly ObjectId[],
  header: Uint8Array,
  missing: ObjectId[],
): AsyncGenerator<Uint8Array> {
  const load = async (id: ObjectId) => {
    const { manifest, bytes } = await source.encodedManifest(id);
    if (!isSmall(manifest)) return (await isAvailable(id)) ? 'referenced' : undefined;
    const data = concatBytes(
      manifest.segments.length === 0 ? [] : await source.chunks(id, 0, false),
    );
    return bytes.length <= inlinedManifestBytesMax && data.length === manifest.size
      ? { manifest: bytes, data }
      : undefined;
  };
  const ids = [...new Set(objects)];
  const index: ShardBundleIndex = { v: 1, headerBytes: header.length, inlined: [], referenced: [] };
  const manifests: Uint8Array[] = [];
  let data: Uint8Array = new Uint8Array(0);
  for (let at = 0; at < ids.length; at += batchSize) {
    const batch = ids.slice(at, at + batchSize);
    const loaded = await Promise.all(batch.map((id) => load(id).catch(ignoreFault)));
    const chunks = [data];
    for (const [i, id] of batch.entries()) {
      const object = loaded[i];
      if (object === undefined) missing.push(id);
      else if (object === 'referenced') index.referenced.push(bytesOfHex(id));
      else {
        index.inlined.push([bytesOfHex(id), object.data.length, object.manifest.length]);
        manifests.push(object.manifest);
        chunks.push(object.data);
      }
    }
    for (
      data = concatBytes(chunks);
      data.length >= segmentBytes;
      data = data.subarray(segmentBytes)
    )
      yield data.slice(0, segmentBytes);
  }
  const encoded = encodeLarge(index);
  const trailer = new Uint8Array(bundleTrailerBytes);
  new DataView(trailer.buffer).setUint32(0, encoded.length, true);
  const body = concatBytes([data, ...manifests]);
  const directory = concatBytes([header, encoded, trailer]);
  // The directory starts a segment, so that it can be fetched alone, unless that would save less
  // than a round trip costs.
  for (const section of body.length + directory.length <= smallBytesMax
    ? [concatBytes([body, directory])]
    : [body, directory])
    for (let at = 0; at < section.length; at += segmentBytes)
      yield section.slice(at, at + segmentBytes);
}
