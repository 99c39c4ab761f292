// Turns a range of items into the spans of bytes that a sandbox receives. Fetches only the segments
// that hold the range, and retains only one span and a few segments.
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { readPage } from '../jobs/input-pages.ts';
import { carriedBy, type CarriedPieces } from '../jobs/item-pieces.ts';
import { FaultError } from '../../lib/outcome.ts';
import type { Packed } from '../../lib/bytes/packed-list.ts';
import { segmentBytes, segmentBytesMax } from '../limits.ts';
import type { EventId } from '../../lib/ids.ts';
import type { InputBatch, JobInput } from '../jobs/job-manifest.ts';
import { spanItemsMax } from '../sandbox/frame-messages.ts';
import type { SandboxInputs } from '../sandbox/sandbox-types.ts';
import type { Range } from '../schemas.ts';

export const spanBytesMax = 4 * 1024 * 1024;
const pagesAheadMax = 8;
const lineBytesMax = segmentBytesMax;
const newline = 0x0a;
const carriageReturn = 0x0d;

/** Reads the object that holds the input. Both methods reject with FaultError. */
export interface SegmentReader {
  segment(index: number): Promise<Uint8Array>;
  /** The size of each segment, in order. */
  sizes(): Promise<readonly number[]>;
}

/** Completes an item that is stored in pieces (lib/jobs/item-pieces.ts). */
export type ItemJoiner = (item: Uint8Array) => Uint8Array | Promise<Uint8Array>;

export interface InputSpan {
  readonly first: number;
  readonly end: number;
  readonly offset: number;
  readonly inputs: SandboxInputs;
  /** In a rerun, as in `SandboxSpan`. */
  readonly indices?: Uint32Array;
}

/** A span and the input batch that it belongs to. */
export interface BatchSpan extends InputSpan {
  readonly batch: EventId | null;
}

/**
 * The spans of `range`, ascending, none across two batches. `batches` are ascending. Without `join`,
 * items stay as they are stored.
 * @throws as `inputSpans`
 */
export async function* batchSpans(
  batches: readonly InputBatch[],
  range: Range,
  readerOf: (input: JobInput) => SegmentReader,
  join?: ItemJoiner,
): AsyncGenerator<BatchSpan, void, void> {
  for (const { batch, first, input } of batches) {
    const from = Math.max(range[0], first) - first;
    const end = Math.min(range[1], first + input.items) - first;
    if (from >= end) continue;
    for await (const span of inputSpans(input, [from, end], readerOf(input), join))
      yield {
        ...span,
        first: span.first + first,
        end: span.end + first,
        offset: span.offset - first,
        batch,
      };
  }
}

/** What item `index` has for others. @throws as `inputSpans` */
export async function readCarrier(
  batches: readonly InputBatch[],
  index: number,
  readerOf: (input: JobInput) => SegmentReader,
): Promise<CarriedPieces> {
  for await (const { inputs } of batchSpans(batches, [index, index + 1], readerOf))
    if (inputs.kind === 'packed') return carriedBy(inputs.bytes);
  throw inputMismatch();
}

/**
 * The spans of `range`, ascending.
 * @throws FaultError if the input is unavailable or does not match the manifest
 */
export async function* inputSpans(
  input: JobInput,
  range: Range,
  reader: SegmentReader,
  join: ItemJoiner = (item) => item,
): AsyncGenerator<InputSpan, void, void> {
  if (range[1] > input.items)
    throw new FaultError(
      'malformed',
      `The job has ${input.items} items; there is no item ${range[1] - 1}.`,
    );
  switch (input.kind) {
    case 'range':
      for (let first = range[0]; first < range[1]; first += spanItemsMax)
        yield {
          first,
          end: Math.min(first + spanItemsMax, range[1]),
          offset: input.offset,
          inputs: { kind: 'range' },
        };
      return;
    case 'items':
      yield* groupIntoSpans('value', range[0], pageItems(input.perSegment, range, reader, join));
      return;
    case 'lines':
      yield* groupIntoSpans('text', range[0], lineItems(input.perSegment, range, reader));
      return;
    case 'chunks':
      yield* groupIntoSpans('bytes', range[0], chunkItems(input.bytes, range, reader));
      return;
  }
}

/**
 * Groups items into spans: as many as fit, at least one. The bytes are copies, not views of a
 * segment.
 */
async function* groupIntoSpans(
  encoding: 'value' | 'text' | 'bytes',
  first: number,
  items: AsyncGenerator<Uint8Array, void, void>,
): AsyncGenerator<InputSpan, void, void> {
  let parts: Uint8Array[] = [];
  let size = 0;
  const take = (): InputSpan => {
    const ends = new Uint32Array(parts.length);
    let at = 0;
    parts.forEach((part, i) => (ends[i] = at += part.length));
    // An item of this size has a buffer of its own.
    const bytes = size > segmentBytesMax ? parts[0]! : concatBytes(parts);
    const span = {
      first,
      end: first + parts.length,
      offset: 0,
      inputs: { kind: 'packed' as const, encoding, bytes, ends },
    };
    first = span.end;
    parts = [];
    size = 0;
    return span;
  };
  for await (const item of items) {
    if (parts.length > 0 && (size + item.length > spanBytesMax || parts.length >= spanItemsMax))
      yield take();
    parts.push(item);
    size += item.length;
    // A full span does not wait for the next item's download.
    if (size > spanBytesMax) yield take();
  }
  if (parts.length > 0) yield take();
}

/** The segment in which item `index` begins, and how many begin in that segment before it. */
export function locateItem(
  perSegment: readonly number[],
  index: number,
): { readonly segment: number; readonly within: number } {
  let within = index;
  for (let segment = 0; segment < perSegment.length; segment++) {
    if (within < perSegment[segment]!) return { segment, within };
    within -= perSegment[segment]!;
  }
  throw new FaultError('malformed', `The job's manifest does not say where item ${index} is.`);
}

async function* pageItems(
  perSegment: readonly number[],
  [first, end]: Range,
  reader: SegmentReader,
  join: ItemJoiner,
): AsyncGenerator<Uint8Array, void, void> {
  let { segment, within } = locateItem(perSegment, first);
  const sizes = within + end - first > perSegment[segment]! ? await reader.sizes() : [];
  const requests = new Map<number, Promise<Packed | undefined>>();
  for (let item = first; item < end; segment++, within = 0) {
    const count = perSegment[segment];
    if (count === undefined) throw inputMismatch();
    if (count === 0) continue;
    for (const ahead of pagesAhead(perSegment, sizes, segment, within + end - item)) {
      if (requests.has(ahead)) continue;
      const request = readPage(perSegment, ahead, (index) => reader.segment(index));
      // A failure is thrown when its page is due.
      request.catch(() => undefined);
      requests.set(ahead, request);
    }
    const page = await requests.get(segment);
    requests.delete(segment);
    if (page === undefined || page.ends.length !== count) throw inputMismatch();
    for (; item < end && within < count; item++, within++)
      yield join(
        page.bytes.subarray(within === 0 ? 0 : page.ends[within - 1]!, page.ends[within]!),
      );
  }
}

/** The next pages that hold `items`. Small ones are requested together, which saves round trips. */
function* pagesAhead(
  perSegment: readonly number[],
  sizes: readonly number[],
  first: number,
  items: number,
): Generator<number> {
  const end = Math.min(perSegment.length, first + pagesAheadMax);
  for (let page = first, left = items, bytes = 0; page < end && left > 0; page++) {
    bytes += sizes[page] ?? 0;
    if (page > first && bytes > segmentBytes) return;
    if (perSegment[page]! > 0) yield page;
    left -= perSegment[page]!;
  }
}

async function* lineItems(
  perSegment: readonly number[],
  [first, end]: Range,
  reader: SegmentReader,
): AsyncGenerator<Uint8Array, void, void> {
  let { segment, within } = locateItem(perSegment, first);
  for (let item = first; item < end; segment++, within = 0) {
    const count = perSegment[segment];
    if (count === undefined) throw inputMismatch();
    if (count === 0) continue;
    const bytes = await reader.segment(segment);
    let at = firstLineStart(bytes, count);
    for (let skipped = 0; skipped < within; skipped++) at = bytes.indexOf(newline, at) + 1;
    for (; item < end && within < count; item++, within++) {
      const lineEnd = bytes.indexOf(newline, at);
      const line =
        lineEnd >= 0
          ? bytes.subarray(at, lineEnd)
          : await longLine(bytes.subarray(at), segment, perSegment.length, reader);
      yield line.at(-1) === carriageReturn ? line.subarray(0, -1) : line;
      at = lineEnd + 1;
    }
  }
}

/**
 * The offset of the first line that starts in this segment: 0 if the previous segment ended with a
 * newline. The line count decides this without that segment: every newline except a final byte
 * starts a line here, and offset 0 may start one more.
 */
function firstLineStart(bytes: Uint8Array, count: number): number {
  let begun = 0;
  for (
    let at = bytes.indexOf(newline);
    at >= 0 && at + 1 < bytes.length;
    at = bytes.indexOf(newline, at + 1)
  )
    begun++;
  if (begun === count - 1) return 0;
  if (begun === count) return bytes.indexOf(newline) + 1;
  throw inputMismatch();
}

/**
 * Reads a line that starts with `head` at the end of its segment and continues in the next ones.
 */
async function longLine(
  head: Uint8Array,
  segment: number,
  segments: number,
  reader: SegmentReader,
): Promise<Uint8Array> {
  const parts = [head];
  let size = head.length;
  for (let next = segment + 1; next < segments; next++) {
    const bytes = await reader.segment(next);
    const lineEnd = bytes.indexOf(newline);
    const part = lineEnd < 0 ? bytes : bytes.subarray(0, lineEnd);
    parts.push(part);
    size += part.length;
    if (size > lineBytesMax)
      throw new FaultError(
        'too-large',
        `A line of the input is longer than ${lineBytesMax / 2 ** 20} MiB.`,
      );
    if (lineEnd >= 0) break;
  }
  return concatBytes(parts);
}

async function* chunkItems(
  chunkBytes: number,
  [first, end]: Range,
  reader: SegmentReader,
): AsyncGenerator<Uint8Array, void, void> {
  if (chunkBytes > segmentBytesMax)
    throw new FaultError(
      'too-large',
      `The chunk size exceeds the limit of ${segmentBytesMax / 2 ** 20} MiB.`,
    );
  const sizes = await reader.sizes();
  const size = sizes.reduce((sum, bytes) => sum + bytes, 0);
  let segment = 0;
  let segmentStart = 0;
  for (let item = first; item < end; item++) {
    const from = item * chunkBytes;
    const to = Math.min(from + chunkBytes, size);
    if (from >= to) throw inputMismatch();
    while (segmentStart + sizes[segment]! <= from) segmentStart += sizes[segment++]!;
    const parts: Uint8Array[] = [];
    for (let at = from, s = segment, start = segmentStart; at < to; start += sizes[s++]!) {
      const bytes = await reader.segment(s);
      if (bytes.length !== sizes[s]) throw inputMismatch();
      const part = bytes.subarray(at - start, Math.min(to - start, bytes.length));
      parts.push(part);
      at += part.length;
    }
    yield parts.length === 1 ? parts[0]! : concatBytes(parts);
  }
}

const inputMismatch = () =>
  new FaultError('malformed', 'The input does not match the job manifest.');
