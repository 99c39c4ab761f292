// An item that is stored in pieces, so that data which a job's items share is stored only once.
// Each piece is in the item itself, or named by its hash and the item that carries it.
// The writer is web/python/lull/_jobs/pieces.py.
import * as v from 'valibot';
import { concatBytes, equalBytes, hexOf } from '../../lib/bytes/bytes.ts';
import { pythonExtension } from '../../lib/encoding/encoded-python-value.ts';
import { FrugalDecoder } from '../../lib/encoding/frugal-decoder.ts';
import { FaultError } from '../../lib/outcome.ts';

const bytes = v.custom<Uint8Array>((value) => value instanceof Uint8Array);
const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const piecesSchema = v.array(
  v.union([
    v.pipe(
      bytes,
      v.transform((data) => ({ data, size: data.length })),
    ),
    v.pipe(
      v.strictTuple([bytes, bytes]),
      v.transform(([hash, data]) => ({ hash: hexOf(hash), data, size: data.length })),
    ),
    v.pipe(
      v.strictTuple([bytes, natural, natural]),
      v.transform(([hash, carrier, size]) => ({ hash: hexOf(hash), carrier, size })),
    ),
  ]),
);
type Piece = v.InferOutput<typeof piecesSchema>[number];

/** What an item carries for others, by hash. */
export type CarriedPieces = ReadonlyMap<string, Uint8Array>;

/** The start of the Python value `["pieces", [...]]`. */
const prefix = Uint8Array.of(0x92, 0xa6, ...Array.from('pieces', (char) => char.charCodeAt(0)));
const ext32 = 0xc9;
/** By the first byte of a MessagePack extension. */
const headerBytes: Readonly<Record<number, number>> = { 0xc7: 3, 0xc8: 4, [ext32]: 6, 0xd8: 2 };

/** Undefined for a whole item, and for a malformed one, which then fails in its sandbox. */
function piecesOf(item: Uint8Array): readonly Piece[] | undefined {
  const start = headerBytes[item[0]!];
  if (start === undefined || item[start - 1] !== pythonExtension) return undefined;
  const end = start + prefix.length;
  if (!equalBytes(item.subarray(start, end), prefix)) return undefined;
  try {
    // This decoder does not copy the pieces.
    return v.parse(piecesSchema, new FrugalDecoder({}).decode(item.subarray(end)));
  } catch {
    return undefined;
  }
}

const sizeOf = (pieces: readonly Piece[]) => pieces.reduce((sum, { size }) => sum + size, 0);

/** The size that counts against the limit for one item. */
export const joinedBytesOf = (item: Uint8Array): number =>
  Math.max(item.length, sizeOf(piecesOf(item) ?? []));

export const carriedBy = (item: Uint8Array): CarriedPieces =>
  new Map(
    (piecesOf(item) ?? []).flatMap((piece) =>
      'hash' in piece && 'data' in piece ? [[piece.hash, piece.data] as const] : [],
    ),
  );

/** Both methods reject with FaultError. */
export interface PieceSource {
  readCarrier(index: number): Promise<CarriedPieces>;
  /** Looks in a cache first. */
  cached(hash: string, read: () => Promise<Uint8Array>): Promise<Uint8Array>;
}

/** Returns any other item as it is. @throws FaultError */
export function joinPieces(
  item: Uint8Array,
  bytesMax: number,
  source: PieceSource,
): Uint8Array | Promise<Uint8Array> {
  const pieces = piecesOf(item);
  return pieces === undefined ? item : joined(pieces, bytesMax, source);
}

async function joined(
  pieces: readonly Piece[],
  bytesMax: number,
  source: PieceSource,
): Promise<Uint8Array> {
  const size = sizeOf(pieces);
  if (size > bytesMax)
    throw new FaultError('too-large', "An item is larger than the job's memory allows.");
  // Only the last carrier is retained, since each may be as large as an item.
  let carried: CarriedPieces = new Map();
  const read = async ({ hash, carrier }: Extract<Piece, { carrier: number }>) => {
    if (!carried.has(hash)) carried = await source.readCarrier(carrier);
    const data = carried.get(hash);
    if (data === undefined) throw new FaultError('malformed', `Item ${carrier} lacks shared data.`);
    // A copy, because a view would hold on to the whole carrier.
    return data.slice();
  };
  const parts: Uint8Array[] = [
    Uint8Array.of(ext32, size >>> 24, size >>> 16, size >>> 8, size, pythonExtension),
  ];
  for (const piece of pieces) {
    const data = 'data' in piece ? piece.data : await source.cached(piece.hash, () => read(piece));
    if (data.length !== piece.size)
      throw new FaultError('malformed', 'Shared data does not have the size that an item states.');
    parts.push(data);
  }
  return concatBytes(parts);
}
