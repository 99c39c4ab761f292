// Uploads and downloads objects (lull.put and lull.get). Both stream in segments, so an upload
// never holds a whole file in memory.
import type { Bus } from '../../../platform/service.ts';
import { isHex64, objectId, type ObjectId } from '../../../lib/ids.ts';
import { totalLength } from '../../../lib/bytes/buffer-list.ts';
import {
  slowTransferMsMax,
  jobLifeMsDefault,
  objectSegmentsMax,
  segmentBytes,
  smallBytesMax,
} from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';
import type { JobTag } from '../../../protocol/objects/retention-record.ts';
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { badInput, LullError, throwIfAborted, unlessAborted, valueOf } from '../errors.ts';
import { checkOptions } from '../argument-checks.ts';
import type { GetOptions, ObjectRef, PutOptions } from '../../api/types.ts';

export const objectBytesMax = objectSegmentsMax * segmentBytes;
/**
 * How many segments are in flight: enough to keep a link busy while the latest one is verified.
 * This also bounds the memory used.
 */
export const putWindow = 4;
export const getWindow = 8;
/**
 * How many segments make one Blob. Making a Blob waits for the browser's main process: for 64 MiB
 * it takes 0.15 CPU seconds in Blobs of 8 segments, 0.12 in Blobs of 16, and 0.10 in Blobs of 32.
 * But a Blob is made in one go, so it should not be much larger than this.
 */
export const segmentsPerBlob = 16;
const slow = { timeoutMs: slowTransferMsMax };

export interface StoredObject extends ObjectRef {
  /** How many other stores have acknowledged the complete object. */
  readonly copies: number;
}

export interface PutSettings {
  readonly name: string;
  readonly type: string;
  readonly expires: number;
  /** Its owner chose no date, so the object stays after `expires` while there is room. */
  readonly softExpiry?: true | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onSegment?: ((bytes: number) => void) | undefined;
  /** Sets the object apart from another upload of the same data, which may be deleted by itself. */
  readonly nonce?: Uint8Array;
  readonly staged?: true;
  /** Stores may have the same data from an earlier job, so they are asked before it is sent. */
  readonly mayBeKnown?: boolean;
  /** The job with which the object is released. */
  readonly job?: JobTag | undefined;
  /** A small object may be acknowledged before it is on disk. */
  readonly transient?: true | undefined;
  /** A tiny object is returned before other stores have acknowledged it. */
  readonly early?: boolean;
}

export type SegmentSource = () => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
export type PutSource = (source: SegmentSource, settings: PutSettings) => Promise<StoredObject>;

/**
 * Stores segments as they are produced, a few concurrently. `segments` may be an async generator,
 * so that nothing is read before it is needed.
 * @throws LullError; the signal's reason
 */
export async function putSegments(
  bus: Bus,
  segments: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  settings: PutSettings,
): Promise<StoredObject> {
  const { name, type, expires, softExpiry, signal, staged, transient, job, nonce } = settings;
  const described = { name, type, expires, softExpiry, transient, job, metadata: nonce };
  const rest = chained(segments);
  const { segments: head, isAll } = await readHead(rest, smallBytesMax);
  throwIfAborted(signal);
  if (isAll && head.length === 1) {
    const size = head[0]!.length;
    const request = { ...described, segments: [0], coded: true, early: settings.early };
    const placing = bus.ask(blocksContract.putObject, request, { buffers: head, ...slow });
    const placed = await unlessAborted(placing, signal);
    const { id, copies } = valueOf(placed, 'The upload could not be completed').body;
    settings.onSegment?.(size);
    return { object: id, size, name, type, copies };
  }
  const created = valueOf(
    await bus.ask(blocksContract.beginPut, { ...described, staged }),
    'The upload could not be started',
  );
  const { put } = created.body;
  try {
    // The order of the calls is the order of the segments.
    await transferEach(chained(head, rest), putWindow, signal, async (segment) => {
      const size = segment.length;
      const options = { buffers: [segment], ...slow };
      const added = await bus.ask(blocksContract.addSegment, { put, data: 0 }, options);
      valueOf(added, 'A segment could not be stored');
      settings.onSegment?.(size);
    });
    const stored = await bus.ask(blocksContract.finishPut, { put }, slow);
    const { id, size, copies } = valueOf(stored, 'The upload could not be completed').body;
    return { object: id, size, name, type, copies };
  } catch (error) {
    await bus.ask(blocksContract.abortPut, { put });
    throw error;
  }
}

/** Reads segments until they exceed `bytesMax`. `isAll`: the whole object is no larger than that. */
export async function readHead(
  source: AsyncIterator<Uint8Array>,
  bytesMax: number,
): Promise<{ segments: Uint8Array[]; isAll: boolean }> {
  const segments: Uint8Array[] = [];
  while (totalLength(segments) <= bytesMax) {
    const next = await source.next();
    if (next.done === true) return { segments, isAll: true };
    segments.push(next.value);
  }
  return { segments, isAll: false };
}

export async function* chained<T>(...parts: (AsyncIterable<T> | Iterable<T>)[]): AsyncGenerator<T> {
  for (const part of parts) yield* part;
}

export async function* segmentsOf(blob: Blob): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < blob.size; at += segmentBytes) {
    yield new Uint8Array(await blob.slice(at, at + segmentBytes).arrayBuffer());
  }
}

/** @throws LullError 'bad-input' if it is neither bytes nor text */
export function blobOf(data: Uint8Array | Blob | string): Blob {
  if (data instanceof Blob) return data;
  if (typeof data !== 'string' && bytesIn(data) === undefined)
    throw badInput('The data must be bytes, a Blob or a string.');
  return new Blob([data as BlobPart]);
}

export async function putObject(
  bus: Bus,
  data: Uint8Array | Blob | string,
  wallMs: number,
  options: PutOptions = {},
  put: PutSource = (source, settings) => putSegments(bus, source(), settings),
): Promise<StoredObject> {
  checkOptions(options);
  const blob = blobOf(data);
  const { name = blob instanceof File ? blob.name : '', type = blob.type } = options;
  if (typeof name !== 'string' || typeof type !== 'string')
    throw badInput('"name" and "type" must be strings.');
  if (blob.size > objectBytesMax)
    throw new LullError(
      'too-large',
      `An object must be at most ${objectBytesMax / 2 ** 30} GiB; this one is ${blob.size} bytes.`,
    );
  let done = 0;
  return put(() => segmentsOf(blob), {
    name: name.slice(0, 200),
    type: type.slice(0, 100),
    expires: options.expiresAt?.getTime() ?? wallMs + jobLifeMsDefault,
    softExpiry: options.expiresAt === undefined || undefined,
    signal: options.signal,
    onSegment: (bytes) => options.onProgress?.((done += bytes), blob.size),
  });
}

export async function fetchObjectManifest(bus: Bus, id: ObjectId): Promise<ObjectManifest> {
  const reply = await bus.ask(blocksContract.getManifest, { id }, slow);
  return valueOf(reply, 'The object was not found').body.manifest;
}

export async function fetchSegment(bus: Bus, id: ObjectId, segment: number): Promise<Uint8Array> {
  const reply = await requestSegment(bus, id, segment, false);
  const bytes = reply.buffers[reply.body.data];
  if (bytes === undefined)
    throw new LullError('internal', 'The reply for a segment contained no data.');
  return bytes;
}

async function requestSegment(bus: Bus, object: ObjectId, segment: number, borrowed: boolean) {
  const reply = await bus.ask(blocksContract.readSegment, { object, segment, borrowed }, slow);
  return valueOf(reply, 'A segment of the object could not be fetched');
}

/** @throws LullError; the signal's reason */
export async function getObject(
  bus: Bus,
  ref: ObjectRef | string,
  options: GetOptions = {},
): Promise<Blob> {
  checkOptions(options);
  const id = objectIdOf(ref);
  throwIfAborted(options.signal);
  const manifest = await fetchObjectManifest(bus, id);
  // With one Blob for every few segments, the browser can keep them outside the page's heap.
  const parts: (readonly BlobPart[] | undefined)[] = [];
  let done = 0;
  const indices = chained(manifest.segments.keys());
  await transferEach(indices, getWindow, options.signal, async (index) => {
    const { buffers } = await requestSegment(bus, id, index, true);
    parts[index] = buffers as readonly BlobPart[];
    const first = index - (index % segmentsPerBlob);
    const arrived = parts.slice(first, first + segmentsPerBlob).filter((part) => !!part);
    if (arrived.length === segmentsPerBlob) {
      parts.fill([], first, first + segmentsPerBlob);
      parts[first] = [new Blob(arrived.flat())];
    }
    done += totalLength(buffers);
    if (options.signal?.aborted !== true) options.onProgress?.(done, manifest.size);
  });
  return new Blob(parts.flat() as BlobPart[], { type: manifest.type });
}

/**
 * Starts a transfer for each value in turn, `width` at a time. The first failure, or the signal,
 * ends them without waiting for those in flight.
 */
function transferEach<T>(
  values: AsyncGenerator<T>,
  width: number,
  signal: AbortSignal | undefined,
  transfer: (value: T) => Promise<void>,
): Promise<unknown> {
  // The lanes share the generator, so one that throws closes it for all.
  const lane = async () => {
    for await (const value of values) {
      throwIfAborted(signal);
      await transfer(value);
    }
  };
  return unlessAborted(Promise.all(Array.from({ length: width }, lane)), signal);
}

export async function fetchObjectBytes(bus: Bus, id: ObjectId): Promise<Uint8Array<ArrayBuffer>> {
  return new Uint8Array(await (await getObject(bus, id)).arrayBuffer());
}

export const fetchObjectText = async (bus: Bus, id: ObjectId): Promise<string> =>
  (await getObject(bus, id)).text();

/** @throws LullError 'bad-input' unless `ref` is an object id or an ObjectRef */
export function objectIdOf(ref: unknown): ObjectId {
  const text = typeof ref === 'object' && ref !== null && 'object' in ref ? ref.object : ref;
  if (typeof text === 'string' && isHex64(text)) return objectId(text);
  throw badInput(
    `Invalid object reference "${String(text).slice(0, 40)}": expected an id of 64 hex digits, or the result of put().`,
  );
}
