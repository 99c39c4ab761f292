// The bytes of a part's result object.
import * as v from 'valibot';
import { totalLength, type BufferList } from '../../lib/bytes/buffer-list.ts';
import { bytesOfHex, concatBytes } from '../../lib/bytes/bytes.ts';
import { packedHeader, unpack } from '../../lib/bytes/packed-list.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { ResultBlob } from '../jobs/result-blob.ts';
import { fileUsesIn, type FileUse } from '../usage/sandbox-metering.ts';
import type { Checkpoint } from '../checkpoints/checkpoint.ts';
import { receiptsMax, receiptsSchema } from '../checkpoints/donor-receipts.ts';
import { natural } from '../schemas.ts';

/** Faulty `files` or `receipts` do not spoil the values, so they are validated when they are read. */
const headerSchema = v.strictObject({
  v: v.picklist([1, 2]),
  first: natural,
  errors: v.array(
    v.strictObject({
      index: natural,
      name: v.string(),
      message: v.string(),
      stack: v.string(),
      /** From format 20 on. */
      fields: v.optional(v.instance(Uint8Array)),
    }),
  ),
  logs: v.optional(v.array(v.strictObject({ index: natural, text: v.string() })), []),
  files: v.optional(v.unknown()),
  receipts: v.optional(v.unknown()),
});
type Header = v.InferOutput<typeof headerSchema>;

/** Version 1 (formats 4 to 6) has files and receipts as log lines of items that no job has. */
const filesIndex = Number.MAX_SAFE_INTEGER;
const receiptsIndex = filesIndex - 1;
const jsonLineSchema = v.fallback(v.pipe(v.string(), v.parseJson()), undefined);

function upgradeHeader(header: Header): Header {
  const lineOf = (at: number) => header.logs.findLast(({ index }) => index === at)?.text ?? '';
  const receipts = lineOf(receiptsIndex);
  const isHex = /^[0-9a-f]+$/.test(receipts) && receipts.length % 2 === 0;
  return {
    ...header,
    logs: header.logs.filter(({ index }) => index < receiptsIndex),
    files: lineOf(filesIndex) && v.parse(jsonLineSchema, lineOf(filesIndex)),
    receipts: isHex ? decodeWire(bytesOfHex(receipts)) : undefined,
  };
}

function decodeHeader(bytes: Uint8Array): Header | undefined {
  const parsed = v.safeParse(headerSchema, decodeWire(bytes));
  if (!parsed.success) return undefined;
  return parsed.output.v === 1 ? upgradeHeader(parsed.output) : parsed.output;
}

/** The values may still be in pieces, so that large ones are copied only once. */
interface UnencodedBlob extends Omit<ResultBlob, 'values'> {
  readonly values: { readonly ends: Uint32Array; readonly bytes: Uint8Array | BufferList };
}

/** Three packed parts: the header, tookMs as little-endian floats, and the packed values. */
export function encodeResultBlob(
  blob: UnencodedBlob,
  files: readonly FileUse[] = [],
  receipts: readonly Checkpoint[] = [],
): Uint8Array<ArrayBuffer> {
  const { first, errors, logs } = blob;
  const header = encodeWire({
    v: 2,
    first,
    errors,
    ...(logs.length > 0 && { logs }),
    ...(files.length > 0 && { files }),
    ...(receipts.length > 0 && { receipts: receipts.slice(0, receiptsMax) }),
  });
  const took = new Uint8Array(blob.tookMs.buffer, blob.tookMs.byteOffset, blob.tookMs.byteLength);
  const ends = blob.values.ends;
  const values = [
    new Uint8Array(Uint32Array.of(ends.length).buffer),
    new Uint8Array(ends.buffer, ends.byteOffset, ends.byteLength),
    ...[blob.values.bytes].flat(),
  ];
  const sizes = [header.length, took.length, totalLength(values)];
  return concatBytes([packedHeader(sizes), header, took, ...values]);
}

/** undefined if the bytes are not a result blob. The values are a view, not a copy. */
export function decodeResultBlob(bytes: Uint8Array): ResultBlob | undefined {
  const parts = unpack(bytes);
  if (parts === undefined || parts.ends.length !== 3) return undefined;
  const part = (i: number) =>
    parts.bytes.subarray(i === 0 ? 0 : parts.ends[i - 1]!, parts.ends[i]!);
  const header = decodeHeader(part(0));
  // Copied, because floats must be aligned.
  const took = new Uint8Array(part(1));
  const values = unpack(part(2));
  if (header === undefined || values === undefined || took.length !== 4 * values.ends.length)
    return undefined;
  const { first, errors, logs } = header;
  return { first, errors, logs, values, tookMs: new Float32Array(took.buffer) };
}

/** The header follows the count and the three end offsets. */
const headerAt = 16;

/** Undefined unless these first bytes of a blob contain its whole header. */
function headerIn(start: Uint8Array): Header | undefined {
  if (start.length < headerAt) return undefined;
  const length = new DataView(start.buffer, start.byteOffset).getUint32(4, true);
  return decodeHeader(start.subarray(headerAt, headerAt + length));
}

/** Their signatures are not checked yet. */
export const receiptsInBlob = (start: Uint8Array): Checkpoint[] =>
  v.parse(v.fallback(receiptsSchema, []), headerIn(start)?.receipts);

/** The files that a part has used. */
export const filesInBlob = (start: Uint8Array): FileUse[] => fileUsesIn(headerIn(start)?.files);
