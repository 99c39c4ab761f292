// The database layout of a slice: values of 1 MiB under `<hash>/<number>`, at most 4 in a
// transaction, and metadata under `slice/<hash>`. The metadata is written last, so a slice without
// it is incomplete and ignored. Browsers put every value above 64 KiB in its own file, so larger
// values cost less: in Chromium, 64 MiB took 0.3 CPU seconds to read and hash and 0.6 to write in
// values of 1 MiB, but 0.4 and 0.9 in values of 256 KiB.
import * as v from 'valibot';
import { concatBytes } from '../../../../lib/bytes/bytes.ts';
import { success, type Outcome } from '../../../../lib/outcome.ts';
import { segmentBytes } from '../../../../protocol/limits.ts';
import type { Storage, WriteOp } from '../../../../platform/ports.ts';
import { amount, natural } from '../../../../protocol/schemas.ts';

/** Larger transactions are no faster, and make others wait. */
export const putsPerWrite = 4;
const runBytes = segmentBytes;
const changesPerWrite = 256;

export const metaSchema = v.strictObject({
  size: natural,
  expires: amount,
  /** Marks a cached copy, which is evicted first when space is needed. */
  pinned: v.boolean(),
  /** Set while no manifest references the slice. If none does by this time, it is dropped. */
  orphanUntil: v.nullable(amount),
});
export type SliceMeta = v.InferOutput<typeof metaSchema>;

export const metaKey = (hash: string) => `slice/${hash}`;
const runsOf = (size: number) => Math.ceil(size / runBytes);
const runKey = (hash: string, run: number) => `${hash}/${run.toString(16).padStart(2, '0')}`;

export const metaWrite = (hash: string, meta: SliceMeta): WriteOp => ({
  table: 'meta',
  key: metaKey(hash),
  value: meta,
});

/**
 * The transactions that store a slice, in order. `last` goes into the final one, so that it exists
 * exactly when the slice does.
 */
export function sliceWrites(
  hash: string,
  bytes: Uint8Array,
  last: readonly WriteOp[],
): WriteOp[][] {
  const ops: WriteOp[] = [];
  for (let run = 0; run < runsOf(bytes.length); run++) {
    const value = bytes.subarray(run * runBytes, (run + 1) * runBytes);
    ops.push({ table: 'slices', key: runKey(hash, run), value: ownBytes(value) });
  }
  ops.push(...last);
  const writes: WriteOp[][] = [];
  for (let at = 0; at < ops.length; at += putsPerWrite)
    writes.push(ops.slice(at, at + putsPerWrite));
  return writes;
}

export function sliceDeletes(hash: string, size: number): WriteOp[] {
  const runs = Array.from({ length: runsOf(size) }, (_, run): WriteOp => ({
    table: 'slices',
    key: runKey(hash, run),
    delete: true,
  }));
  return [{ table: 'meta', key: metaKey(hash), delete: true }, ...runs];
}

/** The stored bytes, unverified; undefined if some are missing. */
export async function readSlice(
  storage: Storage,
  hash: string,
  size: number,
): Promise<Outcome<Uint8Array | undefined>> {
  const reads = await Promise.all(
    Array.from({ length: runsOf(size) }, (_, run) => storage.get('slices', runKey(hash, run))),
  );
  const runs: Uint8Array[] = [];
  for (const read of reads) {
    if (!read.ok) return read;
    if (!(read.value instanceof Uint8Array)) return success(undefined);
    runs.push(read.value);
  }
  const bytes = runs.length === 1 ? runs[0]! : concatBytes(runs);
  return success(bytes.length === size ? bytes : undefined);
}

/** The keys that belong to none of the `existing` slices, left by an interrupted write. */
export const strayKeys = (
  keys: readonly string[],
  existing: { has(hash: string): boolean },
): string[] => keys.filter((key) => !existing.has(key.slice(0, key.indexOf('/'))));

/** Splits small changes into batches of one transaction each. */
export function* inWriteBatches<T>(all: readonly T[]): Iterable<readonly T[]> {
  for (let at = 0; at < all.length; at += changesPerWrite)
    yield all.slice(at, at + changesPerWrite);
}

/**
 * Copies the bytes if they are part of a larger buffer, because otherwise the whole buffer would be
 * stored and kept in memory.
 */
export function ownBytes(bytes: Uint8Array): Uint8Array {
  return bytes.byteLength === bytes.buffer.byteLength ? bytes : bytes.slice();
}
