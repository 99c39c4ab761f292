import { readFile } from 'node:fs/promises';
import { unzipSync } from 'fflate';

/**
 * The metadata by wheel path. The map is bounded, because a server knows all its wheels at startup.
 */
const known = new Map<string, Promise<Uint8Array>>();

/**
 * Returns a wheel's METADATA file, or no bytes if it has none.
 * @throws the error of reading the wheel
 */
export function wheelMetadata(path: string): Promise<Uint8Array> {
  let metadata = known.get(path);
  if (metadata === undefined) {
    metadata = readFile(path).then(metadataIn);
    known.set(path, metadata);
    metadata.catch(() => known.delete(path));
  }
  return metadata;
}

function metadataIn(wheel: Uint8Array): Uint8Array {
  try {
    const files = unzipSync(wheel, {
      filter: ({ name }) => /^[^/]+\.dist-info\/METADATA$/.test(name),
    });
    return Object.values(files)[0] ?? new Uint8Array();
  } catch {
    return new Uint8Array();
  }
}
