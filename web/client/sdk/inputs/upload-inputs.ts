// Uploads a job's inputs and returns the manifest's `input`. Values are packed into pages; stored
// objects are used as they are.
import { invalidInputsMessage } from '../../api/data.ts';
import { itemsType } from '../../../protocol/objects/object-manifest.ts';
import { segmentCountOf, segmentsOfPage } from '../../../protocol/jobs/input-pages.ts';
import {
  describeOversize,
  itemBytesMaxOf,
  type JobMemory,
} from '../../../protocol/jobs/item-size.ts';
import { pack } from '../../../lib/bytes/packed-list.ts';
import type { Bus } from '../../../platform/service.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import {
  initialLineScan,
  type LineCount,
  type LineScanState,
} from '../../../lib/encoding/line-count.ts';
import {
  jobItemsMax,
  objectSegmentsMax,
  segmentBytesMax,
  tableColumnCharsMax,
  tableColumnsMax,
} from '../../../protocol/limits.ts';
import type { JobInput, Rerun } from '../../../protocol/jobs/job-manifest.ts';
import { LineReader, NotTextError } from '../../../data/text/split-lines.ts';
import type { TableOptions } from '../../../data/text/table/options.ts';
import { tableBytesMax, tableSizeError } from '../../../data/text/table/size-limit.ts';
import { badInput, LullError, throwIfAborted } from '../errors.ts';
import { checkFileSizes, filesAsItems } from './files-input.ts';
import { adoptObject, type Adopter } from '../storage/adopt-object.ts';
import {
  getObject,
  fetchObjectManifest,
  fetchSegment,
  putObject,
  segmentsOf,
  type PutSource,
} from '../storage/put-get-objects.ts';
import { nextPageBytes, tablePageBytes } from './page-size.ts';
import { readTableInput } from './table-input.ts';
import { unsendableItem } from './unsendable-item.ts';
import type { Inputs, ObjectRef } from '../../api/types.ts';
import { checkInputNames } from './input-forms.ts';

export interface UploadedInput {
  readonly input: JobInput;
  /** A table's column order, which its row objects may not preserve. */
  readonly columns?: readonly string[];
  readonly rerun?: Rerun;
  /** What was omitted, or read as text. */
  readonly notes?: readonly string[];
  /**
   * How many other stores have just acknowledged the input: 0 if it was stored earlier, null if
   * there is nothing to store or to wait for.
   */
  readonly copies: number | null;
}

/** Packed values (web/protocol/jobs/input-pages.ts). */
interface PackedPage {
  readonly page: Uint8Array;
  readonly items: number;
}

/** Prepares large inputs off the page's thread (adapters/workers/codec-client.ts). */
export interface InputCodec {
  countLines(bytes: Uint8Array, before: LineScanState): Promise<LineCount>;
  packPage(
    values: readonly unknown[],
    bytesMax: number,
    itemBytesMax: number,
  ): Promise<
    | ({ readonly ok: true } & PackedPage)
    | { readonly ok: false; readonly index: number; readonly message: string }
  >;
  /** Resolves with an error message if the source is not a table or is ambiguous. */
  packTable(
    source: Uint8Array | string,
    options: TableOptions,
    bytesMax: number,
    itemBytesMax: number,
  ): Promise<
    | {
        readonly columns: readonly string[];
        readonly notes: readonly string[];
        readonly pages: readonly PackedPage[];
      }
    | { readonly message: string }
  >;
}

const lineFeed = 0x0a;
const itemsInFirstCall = 256;
const itemsPerCallMax = 65_536;

export interface InputUploadContext extends JobMemory {
  readonly bus: Bus;
  readonly put: PutSource;
  readonly codec: InputCodec;
  readonly expires: number;
  readonly hold?: NonNullable<Adopter['hold']>;
  readonly signal: AbortSignal | undefined;
  /** An open job may start without any input. */
  readonly mayBeEmpty?: boolean;
}

/** @throws LullError 'bad-input' for invalid inputs */
export async function uploadInputs(
  upload: InputUploadContext,
  inputs: Inputs,
): Promise<UploadedInput> {
  const raw: unknown = inputs;
  if (typeof raw !== 'object' || raw === null) throw badInput(invalidInputsMessage);
  checkInputNames(inputs);
  if ('range' in inputs) {
    if (!Array.isArray(inputs.range) || inputs.range.length > 2)
      throw badInput(invalidInputsMessage);
    const [first, end] = inputs.range;
    if (upload.mayBeEmpty === true && first === end) return noInput;
    if (!Number.isSafeInteger(first) || !Number.isSafeInteger(end) || end <= first)
      throw badInput(
        `A range must be two integers, the second larger than the first, not [${first}, ${end}].`,
      );
    return {
      input: { kind: 'range', items: checkedCount(end - first), offset: first },
      copies: null,
    };
  }
  if ('items' in inputs) {
    if (!Array.isArray(inputs.items)) throw badInput(invalidInputsMessage);
    if (upload.mayBeEmpty === true && inputs.items.length === 0) return noInput;
    checkFileSizes(inputs.items, itemBytesMaxOf(upload));
    return uploadItems(upload, inputs.items);
  }
  if ('files' in inputs) return uploadInputs(upload, { items: filesAsItems(inputs.files) });
  if ('table' in inputs) return uploadTable(upload, inputs);
  if ('lines' in inputs) {
    return uploadLines(upload, (await storeFile(upload, inputs.lines)).object);
  }
  if (!('chunks' in inputs)) throw badInput(invalidInputsMessage);
  const { chunks, bytes } = inputs;
  if (!Number.isSafeInteger(bytes) || bytes < 1 || bytes > segmentBytesMax)
    throw badInput(`The chunk size must be from 1 to ${segmentBytesMax} bytes.`);
  const { object, size } = await storeFile(upload, chunks);
  return {
    input: { kind: 'chunks', object, items: checkedCount(Math.ceil(size / bytes)), bytes },
    copies: 0,
  };
}

function storeFile(upload: InputUploadContext, file: Blob | ObjectRef) {
  if (!(file instanceof Blob)) return adoptObject(upload, file);
  const { bus, put, expires, signal } = upload;
  return putObject(
    bus,
    file,
    expires,
    { expiresAt: new Date(expires), ...(signal && { signal }) },
    put,
  );
}

const noInput: UploadedInput = { input: { kind: 'range', items: 0, offset: 0 }, copies: null };

function checkedCount(items: number): number {
  if (items === 0) throw badInput('The input is empty: there is nothing to run.');
  if (items > jobItemsMax)
    throw new LullError(
      'too-large',
      `A job may have at most ${jobItemsMax.toLocaleString('en')} items; this one has ${items.toLocaleString('en')}.`,
    );
  return items;
}

async function uploadTable(
  upload: InputUploadContext,
  inputs: Extract<Inputs, { table: unknown }>,
): Promise<UploadedInput> {
  const { bus, signal } = upload;
  const { source, options } = await readTableInput(inputs, async (object) => {
    const { size } = await fetchObjectManifest(bus, object);
    const tooLarge =
      size > tableBytesMax && tableSizeError(size, await fetchSegment(bus, object, 0));
    if (tooLarge) throw badInput(tooLarge);
    return getObject(bus, object, { ...(signal && { signal }) });
  });
  const pageBytes = tablePageBytes(source.length);
  const packed = await upload.codec.packTable(source, options, pageBytes, itemBytesMaxOf(upload));
  if ('message' in packed) throw badInput(packed.message);
  const { columns, notes, pages } = packed;
  const rows = pages.reduce((sum, { items }) => sum + items, 0);
  const uploaded = await uploadPages(upload, () => pages, rows);
  // If the columns do not fit in the manifest, readers fall back to the order of the objects' keys.
  const fits = columns.length <= tableColumnsMax && columns.join('').length <= tableColumnCharsMax;
  return { ...uploaded, notes, ...(fits && { columns }) };
}

const uploadItems = (upload: InputUploadContext, items: readonly unknown[]) =>
  uploadPages(upload, () => pagesOf(upload, items), items.length);

/** Uploads `count` items that are already encoded, or a few less. @throws LullError */
export const uploadEncoded = (
  upload: InputUploadContext,
  items: () => AsyncIterable<Uint8Array>,
  count: number,
): Promise<UploadedInput> =>
  uploadPages(upload, () => pagesOfEncoded(upload, items(), count), count);

async function* pagesOfEncoded(
  upload: InputUploadContext,
  items: AsyncIterable<Uint8Array>,
  count: number,
): AsyncGenerator<PackedPage> {
  const done = { pages: 0, items: 0, bytes: 0 };
  const itemBytesMax = itemBytesMaxOf(upload);
  let [parts, bytes] = [[] as Uint8Array[], 0];
  const take = (): PackedPage => {
    const packed = { page: pack(parts), items: parts.length };
    done.pages += segmentCountOf(packed.page);
    done.items += packed.items;
    done.bytes += packed.page.length;
    [parts, bytes] = [[], 0];
    return packed;
  };
  for await (const item of items) {
    throwIfAborted(upload.signal);
    if (item.length > itemBytesMax)
      throw badInput(`An item has ${describeOversize(item.length, itemBytesMax)}.`);
    const size = Uint32Array.BYTES_PER_ELEMENT + item.length;
    if (parts.length > 0 && bytes + size > nextPageBytes(done, count - done.items)) yield take();
    parts.push(item);
    bytes += size;
  }
  yield take();
}

async function uploadPages(
  upload: InputUploadContext,
  pages: () => AsyncIterable<PackedPage> | Iterable<PackedPage>,
  expectedItems: number,
): Promise<UploadedInput> {
  checkedCount(expectedItems);
  let perSegment: number[] = [];
  async function* segments(): AsyncGenerator<Uint8Array> {
    perSegment = [];
    for await (const packed of pages()) {
      const continuations = Array.from({ length: segmentCountOf(packed.page) - 1 }, () => 0);
      if (perSegment.push(packed.items, ...continuations) > objectSegmentsMax)
        throw new LullError(
          'too-large',
          'The input is too large. Store it with put() and map over its lines or chunks.',
        );
      yield* segmentsOfPage(packed.page);
    }
  }
  const stored = await upload.put(segments, {
    name: 'input',
    type: itemsType,
    expires: upload.expires,
    signal: upload.signal,
  });
  const items = perSegment.reduce((sum, inSegment) => sum + inSegment, 0);
  return {
    input: { kind: 'items', object: stored.object, items, perSegment },
    copies: stored.copies,
  };
}

/** Packs off the page's thread. An item that is larger than a page gets one of its own. */
async function* pagesOf(
  upload: InputUploadContext,
  items: readonly unknown[],
): AsyncGenerator<PackedPage> {
  const done = { pages: 0, items: 0, bytes: 0 };
  for (let batch = itemsInFirstCall; done.items < items.length;) {
    throwIfAborted(upload.signal);
    const at = done.items;
    const bytesMax = nextPageBytes(done, items.length - at);
    const values = items.slice(at, at + batch);
    const packed = await packedPage(upload, values, at, bytesMax);
    done.pages += segmentCountOf(packed.page);
    done.items += packed.items;
    done.bytes += packed.page.length;
    // Offer about as many values as fill a page, because the excess is copied to the Worker in vain.
    const fitting = Math.floor((packed.items * bytesMax) / packed.page.length);
    batch = Math.min(Math.max(fitting + 1, batch >> 1), itemsPerCallMax);
    yield packed;
  }
}

async function packedPage(
  upload: InputUploadContext,
  values: readonly unknown[],
  first: number,
  bytesMax: number,
) {
  try {
    const packed = await upload.codec.packPage(values, bytesMax, itemBytesMaxOf(upload));
    if (packed.ok) return packed;
    throw badInput(`Item ${first + packed.index} ${packed.message}.`);
  } catch (error) {
    // Values that cannot be cloned, or are nested too deeply, fail before they reach the codec's
    // Worker.
    if (error instanceof DOMException || error instanceof RangeError)
      throw badInput(unsendableItem(values, first, error));
    throw error;
  }
}

/**
 * Donors split UTF-8 text at LF. A text that was saved in another way is stored again in that form.
 */
async function uploadLines(upload: InputUploadContext, raw: ObjectId): Promise<UploadedInput> {
  let object = raw;
  let copies = 0;
  let perSegment = await linesPerSegment(upload, object);
  if (perSegment === null) {
    const { expires, signal } = upload;
    const text = await plainText(await getObject(upload.bus, raw, { ...(signal && { signal }) }));
    ({ object, copies } = await upload.put(() => segmentsOf(text), {
      name: 'input',
      type: 'text/plain',
      expires,
      signal,
    }));
    perSegment = await linesPerSegment(upload, object);
    if (perSegment === null)
      throw new LullError('internal', 'The lines of the file could not be converted to UTF-8.');
  }
  const items = checkedCount(perSegment.reduce((sum, lines) => sum + lines, 0));
  return { input: { kind: 'lines', object, items, perSegment }, copies };
}

/**
 * Counts the lines that begin in each segment. Returns null if the text must be converted for
 * donors to split it correctly. A final line end does not start another line.
 */
async function linesPerSegment(
  upload: InputUploadContext,
  object: ObjectId,
): Promise<number[] | null> {
  const { size, segments } = await fetchObjectManifest(upload.bus, object);
  if (size === 0) throw badInput('The file is empty: there is nothing to run.');
  const perSegment: number[] = [];
  let before = initialLineScan;
  let begun = 0;
  /** The length so far of the line that continues into the next segment. */
  let openBytes = 0;
  for (let i = 0; i < segments.length; i++) {
    throwIfAborted(upload.signal);
    const bytes = await fetchSegment(upload.bus, object, i);
    const lineEnd = bytes.indexOf(lineFeed);
    if (openBytes + (lineEnd < 0 ? bytes.length : lineEnd) > segmentBytesMax)
      throw new LullError(
        'too-large',
        `Line ${begun.toLocaleString('en')} of the file is longer than ${segmentBytesMax / 2 ** 20} MiB, the limit for one line. Split it, or map over the file's chunks.`,
      );
    openBytes =
      lineEnd < 0 ? openBytes + bytes.length : bytes.length - bytes.lastIndexOf(lineFeed) - 1;
    const counted = await upload.codec.countLines(bytes, before);
    if (!counted.plain) return null;
    before = counted;
    begun += counted.begun;
    perSegment.push(counted.begun);
  }
  return before.unfinished.length > 0 ? null : perSegment;
}

/**
 * Converts a text to UTF-8 with LF line ends.
 * @throws LullError 'bad-input' if the file is not text or its encoding is unknown
 */
async function plainText(file: Blob): Promise<Blob> {
  const reader = new LineReader();
  const parts: Blob[] = [];
  const add = (lines: readonly string[]) =>
    parts.push(new Blob([lines.map((line) => `${line}\n`).join('')]));
  try {
    for await (const bytes of segmentsOf(file)) add(reader.push(bytes));
    add(reader.end());
  } catch (error) {
    if (error instanceof NotTextError)
      throw badInput(`${error.message} If the file is not text, map over its chunks instead.`);
    throw error;
  }
  return new Blob(parts);
}
