// Packs test files as the SDK does, and records what an engine reads of them.
import { concatBytes } from '../../../web/lib/bytes/bytes.ts';
import { encodeListing } from '../../../web/data/values/pack-listing.ts';
import { PackedFiles } from '../../item/packed-files.ts';
import type { EngineContext } from '../engine.ts';
import type { TestEngineJob } from './node-worker.ts';

export function packOf(files: Readonly<Record<string, string>>): TestEngineJob['shared'] {
  const contents = Object.values(files).map((text) => new TextEncoder().encode(text));
  const listing = encodeListing([Object.keys(files).map((path, i) => [path, contents[i]!.length])]);
  return [
    { role: 'listing', path: 'listing', content: listing.slice() },
    { role: 'pack', path: 'pack', content: concatBytes(contents) },
  ];
}

interface PackedContext extends Pick<EngineContext, 'shared' | 'read'> {
  readonly packed: PackedFiles;
  /** The offset of each read of a pack. */
  readonly fetched: readonly number[];
}

export async function packedContext(files: TestEngineJob['shared']): Promise<PackedContext> {
  const shared = files.map(({ role, path, content }) => ({ role, path, bytes: content.length }));
  const fetched: number[] = [];
  const read: EngineContext['read'] = async (file, from, end) => {
    if (files[file]!.role === 'pack') fetched.push(from);
    return files[file]!.content.slice(from, end);
  };
  return { shared, read, fetched, packed: (await PackedFiles.open(shared, read))! };
}
