// Encodes item values, arguments and results as bytes, in MessagePack. It carries the plain data
// that structured clone carries: besides JSON's types also undefined, Date, Map, Set, bigint, typed
// arrays, files and pictures. The sandbox's worker and the readers of results use it; the kernel
// between them only moves the bytes.
import {
  decodeTimestampExtension,
  encodeTimestampExtension,
  Encoder,
  EXT_TIMESTAMP,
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
import { withLoneSurrogates, writeLoneSurrogates } from './lone-surrogates.ts';
import { unsendableKindOf, unsendable } from './unsendable-values.ts';

const bigintDigitsMax = 10_000;

type Decode = (bytes: Uint8Array) => unknown;
/** Its context decodes the contents of an extension. */
const codec = new ExtensionCodec<Decode>();

const typedArrays = [
  Int8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
] as const;

// An invalid date (`new Date('soon')`) would arrive as the first second of 1970. So it is sent as a
// second beyond the range of dates.
const invalidDate = new Uint8Array([0, 0, 0, 0, 0x7f, 0, 0, 0, 0, 0, 0, 0]);
codec.register({
  type: EXT_TIMESTAMP,
  encode: (value) => {
    const time = encodeTimestampExtension(value);
    return time !== null && Number.isNaN((value as Date).getTime()) ? invalidDate : time;
  },
  decode: decodeTimestampExtension,
});
codec.register({
  type: 1,
  encode: (value) => (value instanceof Map ? encodeNested([...value].flat(1)) : null),
  decode: (data, _type, decodeNested) => {
    const flat = list(decodeNested(data));
    const map = new Map<unknown, unknown>();
    for (let i = 0; i + 1 < flat.length; i += 2) map.set(flat[i], flat[i + 1]);
    return map;
  },
});
codec.register({
  type: 2,
  encode: (value) => (value instanceof Set ? encodeNested([...value]) : null),
  decode: (data, _type, decodeNested) => new Set(list(decodeNested(data))),
});
codec.register({
  type: 3,
  encode: (value) => (typeof value === 'bigint' ? encodeNested(value.toString()) : null),
  decode: (data, _type, decodeNested) => {
    // The time to parse a bigint grows with the square of its digits.
    if (data.length > bigintDigitsMax)
      throw new RangeError('a bigint of over 10 000 digits; send it as a string');
    return BigInt(String(decodeNested(data)));
  },
});
codec.register({
  type: 4,
  encode: (value) => {
    const kind = typedArrays.findIndex((type) => value instanceof type);
    if (kind < 0) return null;
    const view = value as Uint8ClampedArray;
    const bytes = new Uint8Array(1 + view.byteLength);
    bytes[0] = kind;
    bytes.set(new Uint8Array(view.buffer, view.byteOffset, view.byteLength), 1);
    return bytes;
  },
  decode: (data) => {
    const type = typedArrays[data[0]!];
    if (type === undefined) throw new RangeError('unknown typed array');
    return new type(data.slice(1).buffer as ArrayBuffer);
  },
});
codec.register({
  type: 5,
  encode: (value) => (value === undefined ? new Uint8Array(0) : null),
  decode: () => undefined,
});
codec.register({
  type: 6,
  encode: (value) => {
    if (!(value instanceof ArrayBuffer)) return null;
    return new Uint8Array(value.slice(0));
  },
  decode: (data) => data.slice().buffer,
});
// Newer types share this extension number.
codec.register({
  type: 7,
  encode: (value) => {
    const refusal = unsendableKindOf(value);
    if (refusal !== undefined) throw new TypeError(refusal);
    if (value instanceof Float16) return encodeNested(['float16', bytesIn(value)]);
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
  decode: (bytes, _type, decodeNested) => {
    const [kind, data, ...more] = list(decodeNested(bytes));
    if (kind === 'float16')
      return float16ArrayOf((data as Uint8Array).slice().buffer as ArrayBuffer);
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
  decode: (data) => encodedPythonValue(data.slice()),
});

// Node and older browsers lack Float16Array. They get the same numbers in a Float32Array.
const Float16 = (typeof Float16Array === 'undefined' ? class None {} : Float16Array) as new (
  buffer: ArrayBuffer,
) => object;
declare const Float16Array: unknown;
const float16ArrayOf = (buffer: ArrayBuffer): object =>
  typeof Float16Array === 'undefined'
    ? Float32Array.from(new Uint16Array(buffer), fromFloat16)
    : new Float16(buffer);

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

// The library is not exact: it turns -0 into 0, and in long texts it drops a byte-order mark and
// replaces lone surrogates. These classes fix that; the methods they override are private in its types.
interface EncoderInternals {
  encode(value: unknown): Uint8Array<ArrayBuffer>;
  encodeSharedRef(value: unknown): Uint8Array<ArrayBuffer>;
  readonly bytes: Uint8Array;
  readonly pos: number;
  encodeString(text: string): void;
  encodeNumber(value: number): void;
  encodeNumberAsFloat(value: number): void;
}
class ExactEncoder extends (Encoder as unknown as new (options: object) => EncoderInternals) {
  override encodeNumber(value: number): void {
    if (Object.is(value, -0)) this.encodeNumberAsFloat(value);
    else super.encodeNumber(value);
  }

  override encodeString(text: string): void {
    super.encodeString(text);
    writeLoneSurrogates(text, this.bytes, this.pos);
  }
}
class ExactDecoder extends FrugalDecoder {
  override decodeUtf8String(byteLength: number, headerOffset: number): string {
    const at = this.pos + headerOffset;
    const { bytes } = this;
    let marks = 0;
    for (
      let i = at;
      i + 2 < at + byteLength &&
      bytes[i] === 0xef &&
      bytes[i + 1] === 0xbb &&
      bytes[i + 2] === 0xbf;
      i += 3
    )
      marks++;
    const lossy = super.decodeUtf8String(byteLength, headerOffset);
    const text = withLoneSurrogates(lossy, bytes, at, at + byteLength);
    return marks === 0 ? text : text.replace(/^\uFEFF*/, '\uFEFF'.repeat(marks));
  }
}

// MessagePack has only null. An undefined property is left out, so that defaults apply to it on
// arrival as they do here; in a list, undefined becomes null.
const options = { extensionCodec: codec, maxDepth: 100, ignoreUndefined: true } as const;
let encoder = new ExactEncoder(options);
/** An encoder's buffer never shrinks, so the shared one is replaced after a larger value. */
const retainedBytesMax = 16 * 1024 * 1024;
const limits = { maxArrayLength: 16_777_216, maxMapLength: 1_048_576 };

// The shared encoder is in use during a nested encode, so that needs its own.
const encodeNested = (value: unknown) => new ExactEncoder(options).encodeSharedRef(value);
const list = (value: unknown): unknown[] => {
  if (!Array.isArray(value)) throw new TypeError('not a list');
  return value;
};

/**
 * @throws TypeError that says what cannot be sent and where it is, such as "an iterator at
 * .rows[3]", or that a file has not been read yet
 */
export function encodeValue(value: unknown): Uint8Array<ArrayBuffer> {
  const bytes = encoded(value);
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
  unread = [];
  // As MessagePack's nil, a bare undefined would arrive as null.
  if (value === undefined) return undefinedBytes.slice();
  try {
    const bytes = encoder.encode(value);
    if (bytes.length > retainedBytesMax) encoder = new ExactEncoder(options);
    return bytes;
  } catch (error) {
    throw new TypeError(
      unsendable(value) ?? (error instanceof Error ? error.message : String(error)),
      { cause: error },
    );
  }
}
const undefinedBytes = new Uint8Array([0xc7, 0x00, 0x05]);

interface DecoderOptions {
  /** Decodes the contents of maps, sets and other extensions. */
  readonly decodeNested: Decode;
  /** Without it, Python values stay encoded. */
  readonly convertPython?: Decode;
  /** Whether the length of lists, maps and arrays is limited. */
  readonly isBounded: boolean;
}

export function createValueDecoder({
  decodeNested,
  convertPython,
  isBounded,
}: DecoderOptions): Decode {
  const decode = (data: Uint8Array, type: number) =>
    type === pythonExtension && convertPython !== undefined
      ? convertPython(data)
      : codec.decode(data, type, decodeNested);
  const decoder = new ExactDecoder({ ...(isBounded && limits), extensionCodec: { decode } });
  return (bytes) => decoder.decode(bytes);
}

/**
 * Leaves Python values encoded. To convert them, use `decodeValue`
 * (web/data/values/decode-value.ts).
 * @throws Error when the bytes are not an encoded value
 */
export const decodeUnconverted: Decode = (bytes) =>
  createValueDecoder({ decodeNested: decodeUnconverted, isBounded: true })(bytes);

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
