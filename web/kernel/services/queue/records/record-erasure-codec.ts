// Erasure-codes a record's body into slices, and decodes it. Bodies are small and a claim waits for
// them, so this runs inline and not in a Worker.
import { equalBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import { encodeScalar, recoverScalar } from '../../../../lib/erasure/scalar-coder.ts';
import { joinSlices } from '../../../../lib/erasure/split-join-slices.ts';
import { recordId, type RecordId } from '../../../../lib/ids.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Digest } from '../../../../platform/ports.ts';
import {
  recordBodySchema,
  type RecordBody,
  type RecordLabel,
} from '../../../../protocol/jobs/queue-record.ts';

/** The body's length prefix (u16, little-endian), needed because slices are padded. */
const headBytes = 2;

export interface EncodedRecord {
  readonly id: RecordId;
  /** One for each holder, in their order. */
  readonly slices: readonly Uint8Array[];
}

/** The record for a label: its id, and a slice for each holder. */
export async function encodeRecord(
  digest: Digest,
  label: RecordLabel,
  salt: Uint8Array,
): Promise<EncodedRecord> {
  const { job, lineage, round, range, k, holders } = label;
  const body = encodeWire({ v: 2, job, lineage, round, k, holders, range, salt });
  return {
    id: recordId(hexOf(await digest.sha256(body))),
    slices: slicesOf(body, k, holders.length),
  };
}

export interface DecodedRecord {
  readonly body: RecordBody;
  /** What every holder should have. */
  readonly slices: readonly Uint8Array[];
}

/**
 * Decodes record `id` from k of the received slices, keyed by index. Only subsets with the slice
 * `newest` are tried, because the others were tried before. Undefined if no subset hashes to the
 * id: some slices are forged, or there are too few.
 */
export async function decodeRecord(
  digest: Digest,
  id: RecordId,
  { k, holders }: Pick<RecordLabel, 'k' | 'holders'>,
  received: ReadonlyMap<number, Uint8Array>,
  newest: number,
): Promise<DecodedRecord | undefined> {
  const n = holders.length;
  const others = [...received.keys()].filter((index) => index !== newest);
  for (const set of subsets(others, k - 1)) {
    const bytes = bodyFrom(
      new Map([newest, ...set].map((index) => [index, received.get(index)!])),
      k,
      n,
    );
    if (bytes === undefined || hexOf(await digest.sha256(bytes)) !== id) continue;
    const parsed = parse(recordBodySchema, decodeWire(bytes));
    // The author encoded an invalid body, so no other subset can help.
    if (!parsed.success) return undefined;
    return { body: parsed.output, slices: slicesOf(bytes, k, n) };
  }
  return undefined;
}

export function labelAgrees(label: RecordLabel, body: RecordBody): boolean {
  return (
    label.job === body.job &&
    label.lineage === body.lineage &&
    label.round === body.round &&
    label.k === body.k &&
    label.range[0] === body.range[0] &&
    label.range[1] === body.range[1] &&
    label.holders.length === body.holders.length &&
    label.holders.every((store, index) => store === body.holders[index])
  );
}

/** The indexes of the given slices that do not belong to the body. */
export function forgedAmong(
  received: ReadonlyMap<number, Uint8Array>,
  { slices }: DecodedRecord,
): number[] {
  return [...received].flatMap(([index, slice]) =>
    slices[index] !== undefined && equalBytes(slices[index], slice) ? [] : [index],
  );
}

/** All sets of `size` items, in order. */
export function subsets<T>(items: readonly T[], size: number): T[][] {
  if (size === 0) return [[]];
  return items.flatMap((item, at) =>
    subsets(items.slice(at + 1), size - 1).map((rest) => [item, ...rest]),
  );
}

function slicesOf(body: Uint8Array, k: number, n: number): Uint8Array[] {
  const framed = new Uint8Array(headBytes + body.length);
  new DataView(framed.buffer).setUint16(0, body.length, true);
  framed.set(body, headBytes);
  return encodeScalar(framed, k, n);
}

function bodyFrom(
  slices: ReadonlyMap<number, Uint8Array>,
  k: number,
  n: number,
): Uint8Array | undefined {
  let framed: Uint8Array;
  try {
    const data = recoverScalar(
      slices,
      k,
      n,
      Array.from({ length: k }, (_, index) => index),
    );
    framed = joinSlices(data, k * data[0]!.length);
  } catch (error) {
    // The slices have lengths that no body gives.
    if (error instanceof RangeError) return undefined;
    throw error;
  }
  if (framed.length < headBytes) return undefined;
  const length = new DataView(framed.buffer, framed.byteOffset, framed.byteLength).getUint16(
    0,
    true,
  );
  return headBytes + length <= framed.length
    ? framed.subarray(headBytes, headBytes + length)
    : undefined;
}
