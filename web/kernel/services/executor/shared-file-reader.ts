// Serves a sandbox's reads of its job's shared files. A sandbox can read nothing else through it.
import type { ObjectId } from '../../../lib/ids.ts';
import type { Loading } from '../../../protocol/jobs/activity.ts';
import { FirstReads } from '../../../protocol/jobs/first-reads.ts';
import { failure, FaultError, success, type Outcome } from '../../../lib/outcome.ts';
import type { Clock, SandboxHost } from '../../../platform/ports.ts';
import { Timer } from '../../../platform/runtime/timer.ts';

/**
 * A stored file. Its bytes are shared between readers and must not be modified. Both methods reject
 * with FaultError.
 */
export interface SharedObject {
  /** The size of each segment, in order. */
  sizes(): Promise<readonly number[]>;
  /** A segment, in parts. */
  parts(segment: number): Promise<readonly Uint8Array[]>;
}

/** An object id, or the bytes themselves if there is no job yet. */
export type SharedSource = ObjectId | Uint8Array;

/** `sources` has one entry per shared file, in manifest order. */
export const createSharedFileReader =
  (
    sources: readonly SharedSource[],
    objectOf: (object: ObjectId) => SharedObject,
  ): NonNullable<SandboxHost['read']> =>
  async ({ file, from, end }): Promise<Outcome<readonly Uint8Array[]>> => {
    const source = sources[file];
    if (source === undefined) return failure('not-found', 'The job has no such shared file.');
    if (typeof source !== 'string') return success([source.subarray(from, end)]);
    try {
      return success(await partsOf(objectOf(source), from, end));
    } catch (error) {
      if (error instanceof FaultError)
        return failure(error.code, `A shared file of the job is unavailable. ${error.message}`);
      throw error;
    }
  };

/** Most of a local read is spent in the sandbox, between its requests. */
const readGapMsMax = 1_000;

/**
 * Reports how much has arrived of the files that the code has begun to read, and undefined once it
 * has them all, or has stopped reading.
 */
export function withProgress(
  clock: Clock,
  read: NonNullable<SandboxHost['read']>,
  files: readonly { readonly bytes: number }[],
  onProgress: (loading: Loading | undefined) => void,
): NonNullable<SandboxHost['read']> {
  const firstReads = new FirstReads();
  const begun = new Set<number>();
  let [pending, readBytes, totalBytes] = [0, 0, 0];
  const gap = new Timer(clock, () => onProgress(undefined));
  const report = () => {
    const doneBytes = Math.min(readBytes, totalBytes);
    gap.cancel();
    if (pending === 0 && doneBytes === totalBytes) return onProgress(undefined);
    if (pending === 0) gap.restart(readGapMsMax);
    return onProgress({ what: 'files', doneBytes, totalBytes, bytesPerSecond: 0 });
  };
  return async (range) => {
    const newBytes = Math.min(firstReads.add(range), range.end - range.from);
    if (newBytes === 0) return read(range);
    if (!begun.has(range.file)) totalBytes += files[range.file]?.bytes ?? 0;
    begun.add(range.file);
    pending++;
    report();
    try {
      return await read(range);
    } finally {
      pending--;
      readBytes += newBytes;
      report();
    }
  };
}

/** @throws FaultError */
async function partsOf(
  object: SharedObject,
  from: number,
  end: number,
): Promise<readonly Uint8Array[]> {
  const found: Uint8Array[] = [];
  let at = 0;
  for (const [segment, size] of (await object.sizes()).entries()) {
    if (at >= end) break;
    const parts = at + size > from ? await object.parts(segment) : [];
    let start = at;
    for (const part of parts) {
      const overlap = part.subarray(Math.max(0, from - start), Math.max(0, end - start));
      if (overlap.length > 0) found.push(overlap);
      start += part.length;
    }
    at += size;
  }
  if (at < end)
    throw new FaultError('malformed', 'The file is shorter than the job manifest declares.');
  return found;
}
