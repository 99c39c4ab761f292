/// <reference types="node" />
import { createHash } from 'node:crypto';
import type { EngineFile } from '../../data/http/engine-index.ts';
import { engineSegmentBytes } from '../../protocol/limits.ts';

const hashOf = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

/**
 * Returns the entry in the page's index for a file of an engine. Its path is `name` with a hash.
 */
export function describeEngineFile(name: string, bytes: Uint8Array): EngineFile {
  const sha256 = hashOf(bytes);
  const segments = Array.from({ length: Math.ceil(bytes.length / engineSegmentBytes) }, (_, at) =>
    hashOf(bytes.subarray(at * engineSegmentBytes, (at + 1) * engineSegmentBytes)).slice(0, 32),
  );
  const path = `/engines/${name.replace(/(?=\.[^.]+$)/, `-${sha256.slice(0, 12)}`)}`;
  return { path, bytes: bytes.length, sha256, segments };
}
