// Encodes item values, arguments and results as bytes, in MessagePack. It carries the plain data
// that structured clone carries: besides JSON's types also undefined, Date, Map, Set, bigint, typed
// arrays, files and pictures, and as a graph (value-graph.ts) what is no tree. The sandbox's worker
// and the readers of results use it; the kernel between them only moves the bytes.
import {
  decodeTimestampExtension,
  encodeDateToTimeSpec,
  encodeTimeSpecToTimestamp,
  Encoder,
  EXT_TIMESTAMP,
  ExtData,
  ExtensionCodec,
} from '@msgpack/msgpack';
import { bytesIn } from '../bytes/buffer-views.ts';
import {
  fileBytes,
  isFile,
  isPicture,
  makeFile,
  type FileLike,
  type Picture,
} from './file-values.ts';
import { fromFloat16 } from '../bytes/float16.ts';
import { encodedPythonValue, pythonBytesOf, pythonExtension } from './encoded-python-value.ts';
import { FrugalDecoder } from './frugal-decoder.ts';
import { ExactDecoder, ExactEncoder, undefinedExtension } from './exact-msgpack.ts';
import { tagOf } from './containers.ts';
import { arrayLengthMax, inspectValue } from './inspect-value.ts';
import { bytesOf, hasFloat16Array, typeOfBytes, viewOn } from './overlapping-views.ts';
import { bigintDigitsMax, bigintTooLong } from './unsendable-values.ts';
import { flatten, unflatten, type GraphNode } from './value-graph.ts';

type Decode = (bytes: Uint8Array) => unknown;
interface DecodeContext {
  /** Decodes the contents of maps, sets and other extensions. */
  readonly decodeNested: Decode;
  /** Off for the contents of extensions and for Lull's own records, which are walked as trees. */
  readonly acceptsGraphs: boolean;
}
const codec = new ExtensionCodec<DecodeContext>();
/** Newer types share this extension. Its content is a list that starts with the type's name. */
export const namedExtension = 7;

/** By their numbers in the encoding. A Uint8Array is MessagePack's own type for bytes. */
const typedArrays = [
  'Int8Array',
  'Uint8ClampedArray',
  'Int16Array',
  'Uint16Array',
  'Int32Array',
  'Uint32Array',
  'Float32Array',
  'Float64Array',
  'BigInt64Array',
  'BigUint64Array',
  'Buffer',
];

// An invalid date (`new Date('soon')`) would arrive as the first second of 1970. So it is sent as a
// second beyond the range of dates.
const invalidDate = new Uint8Array([0, 0, 0, 0, 0x7f, 0, 0, 0, 0, 0, 0, 0]);
codec.register({
  type: EXT_TIMESTAMP,
  encode: (value) => {
    if (tagOf(value) !== 'Date') return null;
    const date = value as Date;
    return Number.isNaN(date.getTime())
      ? invalidDate
      : encodeTimeSpecToTimestamp(encodeDateToTimeSpec(date));
  },
  decode: decodeTimestampExtension,
});
codec.register({
  type: 1,
  encode: (value) =>
    tagOf(value) === 'Map' ? encodeNested([...(value as Map<unknown, unknown>)].flat(1)) : null,
  decode: (data, _type, { decodeNested }) => {
    const flat = list(decodeNested(data));
    const map = new Map<unknown, unknown>();
    for (let i = 0; i + 1 < flat.length; i += 2) map.set(flat[i], flat[i + 1]);
    return map;
  },
});
codec.register({
  type: 2,
  encode: (value) => (tagOf(value) === 'Set' ? encodeNested([...(value as Set<unknown>)]) : null),
  decode: (data, _type, { decodeNested }) => new Set(list(decodeNested(data))),
});
codec.register({
  type: 3,
  encode: (value) => (typeof value === 'bigint' ? encodeNested(value.toString()) : null),
  decode: (data, _type, { decodeNested }) => {
    const digits = decodeNested(data);
    if (typeof digits !== 'string') throw new TypeError('not a bigint');
    if (digits.replace('-', '').length > bigintDigitsMax) throw new RangeError(bigintTooLong);
    return BigInt(digits);
  },
});
codec.register({
  type: 4,
  encode: (value) => {
    if (!ArrayBuffer.isView(value)) return null;
    const kind = typedArrays.indexOf(typeOfBytes(value));
    if (kind < 0) return null;
    const bytes = new Uint8Array(1 + value.byteLength);
    bytes[0] = kind;
    bytes.set(bytesOf(value), 1);
    return bytes;
  },
  decode: (data) => {
    const { buffer } = new Uint8Array(data.subarray(1));
    return viewOn(buffer, typedArrays[data[0]!] ?? '', 0, buffer.byteLength);
  },
});
codec.register({ type: undefinedExtension.type, encode: () => null, decode: () => undefined });
codec.register({
  type: 6,
  encode: (value) => (tagOf(value) === 'ArrayBuffer' ? bytesOf(value as ArrayBuffer) : null),
  decode: (data) => new Uint8Array(data).buffer,
});
codec.register({
  type: namedExtension,
  encode: (value) => {
    if (tagOf(value) === 'Float16Array') return encodeNested(['float16', bytesIn(value)]);
    if (isFile(value))
      return encodeNested([
        'file',
        contentOf(value),
        value.type,
        value.name ?? null,
        value.lastModified ?? null,
      ]);
    if (!isPicture(value)) return null;
    const { data, width, height, colorSpace, pixelFormat } = value;
    return encodeNested(['picture', data, width, height, { colorSpace, pixelFormat }]);
  },
  decode: (bytes, _type, { decodeNested, acceptsGraphs }) => {
    const [kind, data, ...more] = list(decodeNested(bytes));
    if (kind === 'graph' && acceptsGraphs) return unflatten(list(data) as GraphNode[]);
    if (kind === 'float16' && data instanceof Uint8Array)
      return float16ArrayOf(data.buffer as ArrayBuffer);
    if (kind === 'file' && data instanceof Uint8Array) {
      const [type, name, lastModified] = more as [string, string | null, number | null];
      return makeFile(data, name ?? undefined, {
        type,
        ...(lastModified !== null && { lastModified }),
      });
    }
    if (kind !== 'picture') throw new RangeError('unknown extension');
    const [width, height, settings] = more as [number, number, object];
    return new ImageData(data as Uint8ClampedArray, width, height, settings);
  },
});
codec.register({
  type: pythonExtension,
  encode: (value) => pythonBytesOf(value) ?? null,
  // A copy, since structured clone would copy the whole buffer behind a view.
  decode: (data) => encodedPythonValue(new Uint8Array(data)),
});

// Node and older browsers lack Float16Array. They get the same numbers in a Float32Array.
const float16ArrayOf = (buffer: ArrayBuffer): object =>
  hasFloat16Array
    ? viewOn(buffer, 'Float16Array', 0, buffer.byteLength)
    : Float32Array.from(new Uint16Array(buffer), fromFloat16);

declare const ImageData: new (
  data: Uint8ClampedArray,
  width: number,
  height: number,
  settings: object,
) => Picture;

/** Files in the value encoded last whose bytes had not been read. */
let unread: FileLike[] = [];
/** Files read for the value being encoded. Caching them would hold a job's whole input in memory. */
let contents: ReadonlyMap<FileLike, Uint8Array> | undefined;
function contentOf(file: FileLike): Uint8Array {
  const bytes = contents?.get(file) ?? fileBytes(file);
  if (bytes === undefined) unread.push(file);
  return bytes ?? new Uint8Array(0);
}

const options = { extensionCodec: codec, maxDepth: 100 } as const;
const limits = { maxArrayLength: arrayLengthMax, maxMapLength: 1_048_576 };
let encoder = new ExactEncoder(options);
/** An encoder's buffer never shrinks, so the shared one is replaced after a larger value. */
const retainedBytesMax = 16 * 1024 * 1024;

// The shared encoder is in use during a nested encode, so that needs its own.
const encodeNested = (value: unknown) =>
  new ExactEncoder({ ...options, ignoreUndefined: encoder.ignoreUndefined }).encodeSharedRef(value);
const list = (value: unknown): unknown[] => {
  if (!Array.isArray(value)) throw new TypeError('not a list');
  return value;
};

/**
 * @throws TypeError that says what cannot be sent and where it is, such as "an iterator at
 * .rows[3]", or that a file has not been read yet
 */
export const encodeValue = (value: unknown): Uint8Array<ArrayBuffer> =>
  value instanceof EncodedValue ? value.bytes : complete(encoded(value));

/** `encodeValue` takes these bytes as they are. */
export class EncodedValue {
  constructor(readonly bytes: Uint8Array<ArrayBuffer>) {}
}

/**
 * Encodes as a tree, by JSON's rules: an undefined field is omitted, an undefined element becomes
 * null, an instance loses its class, and a repeated object is written again. It is for Lull's own
 * records, whose bytes must not depend on how they were built.
 * @throws TypeError as encodeValue does
 */
export function encodePlain(value: unknown): Uint8Array<ArrayBuffer> {
  const { refusal } = inspectValue(value, { dropsClasses: true });
  if (refusal !== undefined) throw new TypeError(refusal);
  // As MessagePack's nil, a bare undefined would arrive as null.
  return complete(encodeTree(value, value !== undefined));
}

/** Encodes a tree that its caller has inspected or, with `graphName`, the nodes of a graph. */
export const encodeInspected = (value: unknown, graphName?: string): Uint8Array<ArrayBuffer> =>
  complete(graphName === undefined ? encodeTree(value) : encodeGraph(graphName, value));

function complete(bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  if (unread.length > 0) throw new TypeError('a File or Blob (pass its bytes instead)');
  return bytes;
}

/**
 * Reads the files in the value first. @throws TypeError as encodeValue does; RangeError if the
 * files are larger than `filesBytesMax`; Error if a file cannot be read
 */
export async function encodeWithFiles(
  value: unknown,
  filesBytesMax: number,
): Promise<Uint8Array<ArrayBuffer>> {
  const bytes = encoded(value);
  if (unread.length === 0) return bytes;
  const files = unread;
  const size = files.reduce((sum, file) => sum + file.size, 0);
  if (size > filesBytesMax)
    throw new RangeError(`files totalling ${size} bytes, but the limit is ${filesBytesMax}`);
  const read = new Map<FileLike, Uint8Array>();
  for (const file of new Set(files)) read.set(file, new Uint8Array(await file.arrayBuffer()));
  contents = read;
  try {
    return encodeValue(value);
  } finally {
    contents = undefined;
  }
}

function encoded(value: unknown): Uint8Array<ArrayBuffer> {
  if (typeof value === 'number' || typeof value === 'string') return encodeTree(value);
  const inspection = inspectValue(value);
  if (inspection.refusal !== undefined) throw new TypeError(inspection.refusal);
  return inspection.isTree ? encodeTree(value) : encodeGraph('graph', flatten(value, inspection));
}

function encodeGraph(name: string, nodes: unknown): Uint8Array<ArrayBuffer> {
  unread = [];
  encoder.ignoreUndefined = false;
  return new Encoder().encode(new ExtData(namedExtension, encodeNested([name, nodes])));
}

function encodeTree(value: unknown, ignoresUndefined = false): Uint8Array<ArrayBuffer> {
  unread = [];
  encoder.ignoreUndefined = ignoresUndefined;
  const bytes = encoder.encode(value);
  if (bytes.length > retainedBytesMax) encoder = new ExactEncoder(options);
  return bytes;
}

interface DecoderOptions extends DecodeContext {
  /** Without it, Python values stay encoded. */
  readonly convertPython?: Decode;
  /** Whether the length of lists, maps and arrays is limited. */
  readonly isBounded: boolean;
}

export function createValueDecoder({
  convertPython,
  isBounded,
  ...context
}: DecoderOptions): Decode {
  const decode = (data: Uint8Array, type: number) =>
    type === pythonExtension && convertPython !== undefined
      ? convertPython(data)
      : codec.decode(data, type, context);
  const decoder = new ExactDecoder({ ...(isBounded && limits), extensionCodec: { decode } });
  return (bytes) => decoder.decode(bytes);
}

/** Decodes what `encodePlain` writes, and refuses a graph. @throws Error for other bytes */
export const decodePlain: Decode = (bytes) =>
  createValueDecoder({ decodeNested: decodePlain, isBounded: true, acceptsGraphs: false })(bytes);

/**
 * Leaves Python values encoded. To convert them, use `decodeValue`
 * (web/data/values/decode-value.ts).
 * @throws Error when the bytes are not an encoded value
 */
export const decodeUnconverted: Decode = (bytes) =>
  createValueDecoder({ decodeNested: decodePlain, isBounded: true, acceptsGraphs: true })(bytes);

/**
 * Whether `encodeValue` could have written these bytes. A reader may still refuse them, for a limit
 * or for a type that it lacks.
 */
export function isWellFormed(bytes: Uint8Array): boolean {
  try {
    new FrugalDecoder({
      extensionCodec: { tryToEncode: () => null, decode: () => null },
    }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}
