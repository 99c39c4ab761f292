// The result object of a part: the packed values of consecutive items, with the time each took,
// errors and logs.
import * as v from 'valibot';
import { concatBytes } from '../bytes/bytes.ts';
import { pack, unpack, type Packed } from '../bytes/packed-list.ts';
import { decodeWire, encodeWire } from '../encoding/wire-codec.ts';
import { fileUsesIn, type FileUse } from '../usage/sandbox-metering.ts';

export interface ItemError {
  readonly index: number;
  readonly name: string;
  readonly message: string;
  readonly stack: string;
}

export interface ItemLog {
  readonly index: number;
  readonly text: string;
}

export interface ResultBlob {
  readonly first: number;
  /** Encoded values (lib/encoding/value-codec.ts); empty for an item that failed. */
  readonly values: Packed;
  readonly tookMs: Float32Array;
  readonly errors: readonly ItemError[];
  /**
   * Lines that the job's code logged, in order. They do not count when results are compared: donors
   * that agree on a result may have different logs.
   */
  readonly logs: readonly ItemLog[];
}

const head = v.strictObject({
  v: v.literal(1),
  first: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  errors: v.array(
    v.strictObject({
      index: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
      name: v.string(),
      message: v.string(),
      stack: v.string(),
    }),
  ),
  logs: v.optional(
    v.array(
      v.strictObject({
        index: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
        text: v.string(),
      }),
    ),
  ),
});

/**
 * Older tabs refuse a header with new fields, so file usage is stored as a JSON log line with an
 * item index that no job has.
 */
const filesIndex = Number.MAX_SAFE_INTEGER;
/** Likewise the receipts of earlier donors (protocol/checkpoints/donor-receipts.ts). */
const receiptsIndex = filesIndex - 1;

/** Three packed parts: the header, tookMs as little-endian floats, and the packed values. */
export function encodeResultBlob(
  blob: ResultBlob,
  files: readonly FileUse[] = [],
  receipts = '',
): Uint8Array<ArrayBuffer> {
  const logs = [...blob.logs];
  if (files.length > 0) logs.push({ index: filesIndex, text: JSON.stringify(files) });
  if (receipts !== '') logs.push({ index: receiptsIndex, text: receipts });
  const took = new Uint8Array(blob.tookMs.buffer, blob.tookMs.byteOffset, blob.tookMs.byteLength);
  const ends = blob.values.ends;
  const values = concatBytes([
    new Uint8Array(Uint32Array.of(ends.length).buffer),
    new Uint8Array(ends.buffer, ends.byteOffset, ends.byteLength),
    blob.values.bytes,
  ]);
  return pack([
    encodeWire({ v: 1, first: blob.first, errors: blob.errors, ...(logs.length > 0 && { logs }) }),
    took,
    values,
  ]);
}

/** undefined if the bytes are not a result blob. */
export function decodeResultBlob(bytes: Uint8Array): ResultBlob | undefined {
  const parts = unpack(bytes);
  if (parts === undefined || parts.ends.length !== 3) return undefined;
  const part = (i: number) => parts.bytes.slice(i === 0 ? 0 : parts.ends[i - 1]!, parts.ends[i]!);
  const parsed = v.safeParse(head, decodeWire(part(0)));
  const took = part(1);
  const values = unpack(part(2));
  if (!parsed.success || values === undefined || took.length !== 4 * values.ends.length)
    return undefined;
  const { first, errors, logs = [] } = parsed.output;
  return { first, errors, logs, values, tookMs: new Float32Array(took.buffer) };
}

/**
 * Reads a reserved log line from the first bytes of a blob. Undefined if they do not contain the
 * whole header.
 */
function trailerIn(start: Uint8Array, at: number): string | undefined {
  try {
    // The header follows the count and the three end offsets.
    const headBytes = new DataView(start.buffer, start.byteOffset, start.byteLength).getUint32(
      4,
      true,
    );
    const { logs = [] } = v.parse(head, decodeWire(start.subarray(16, 16 + headBytes)));
    return logs.findLast(({ index }) => index === at)?.text;
  } catch {
    return undefined;
  }
}

export const receiptsInBlob = (start: Uint8Array): string => trailerIn(start, receiptsIndex) ?? '';

/** The files that a part has used. */
export function filesInBlob(start: Uint8Array): FileUse[] {
  try {
    return fileUsesIn(JSON.parse(trailerIn(start, filesIndex) ?? '[]'));
  } catch {
    return [];
  }
}
