// Reads the items of a job's input as they are stored, with the code that donors use.
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import {
  batchSpans,
  readCarrier,
  type ItemJoiner,
  type SegmentReader,
} from '../../../protocol/formats/input-spans.ts';
import { slicePacked } from '../../../lib/bytes/packed-list.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import { joinPieces, type PieceSource } from '../../../protocol/jobs/item-pieces.ts';
import { itemBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import type { InputBatch, JobInput, JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import { fetchObjectManifest, fetchSegment } from '../storage/put-get-objects.ts';

/** An item of a list is still encoded. */
export type StoredItem = { readonly index: number } & (
  | { readonly encoded: Uint8Array }
  | { readonly value: number | string | Uint8Array }
);

/** A chunk or a line may continue in the next segment. */
const cachedSegmentsMax = 2;
const cachedPiecesMax = 256;

/** The batches that touch the range, in order. @throws LullError */
export async function batchesOf(
  bus: Bus,
  job: JobId,
  manifest: JobManifest,
  [first, end]: Range,
): Promise<InputBatch[]> {
  if (manifest.open !== true) return [{ batch: null, first: 0, input: manifest.input }];
  const found: InputBatch[] = [];
  for (let from = first; from < end;) {
    const reply = await bus.ask(ledgerContract.listBatches, { job, from, end });
    const { batches } = valueOf(reply, 'The ledger did not respond').body;
    found.push(...batches);
    const last = batches.at(-1);
    from = last === undefined ? end : last.first + last.input.items;
  }
  return found;
}

/** For one reading of the job's input. */
export function joinerOf(bus: Bus, job: JobId, manifest: JobManifest): ItemJoiner {
  const cache = new Map<string, Promise<Uint8Array>>();
  const source: PieceSource = {
    readCarrier: async (index) =>
      readCarrier(await batchesOf(bus, job, manifest, [index, index + 1]), index, (input) =>
        segmentReader(bus, input),
      ),
    cached(hash, read) {
      const piece = cache.get(hash) ?? read();
      evictOldest(cache.set(hash, piece), cachedPiecesMax);
      return piece;
    },
  };
  return (item) => joinPieces(item, itemBytesMaxOf(manifest), source);
}

/** The batch's items in these ranges, which ascend. @throws LullError, FaultError */
export async function* storedItems(
  bus: Bus,
  join: ItemJoiner,
  batch: InputBatch,
  ranges: readonly Range[],
): AsyncGenerator<StoredItem, void> {
  const reader = segmentReader(bus, batch.input);
  const decoder = new TextDecoder();
  for (const range of ranges)
    for await (const { first, end, offset, inputs } of batchSpans(
      [batch],
      range,
      () => reader,
      join,
    ))
      for (let index = first; index < end; index++) {
        if (inputs.kind === 'range') {
          yield { index, value: index + offset };
          continue;
        }
        const { bytes } = slicePacked(inputs, index - first, index - first + 1);
        yield inputs.encoding === 'value'
          ? { index, encoded: bytes }
          : { index, value: inputs.encoding === 'text' ? decoder.decode(bytes) : bytes };
      }
}

function segmentReader(bus: Bus, input: JobInput): SegmentReader {
  // A range has no object, and never uses its reader.
  const { object } = input as { object: ObjectId };
  const cached = new Map<number, Promise<Uint8Array>>();
  let sizes: Promise<number[]> | undefined;
  return {
    segment(index) {
      const segment = cached.get(index) ?? fetchSegment(bus, object, index);
      evictOldest(cached.set(index, segment), cachedSegmentsMax);
      return segment;
    },
    sizes: () =>
      (sizes ??= fetchObjectManifest(bus, object).then(({ segments }) =>
        segments.map(({ size }) => size),
      )),
  };
}
