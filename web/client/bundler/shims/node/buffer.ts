// `node:buffer`: the package `buffer` for allocation and integers. Its text codecs are slow, and
// they, its floats and its search differ from Node's.
import polyfill from 'buffer/index.js';
import { encodingNamed, encodings } from './encodings.ts';
import { checkInteger, nodeError, wrongType } from './errors.ts';

const { Buffer } = polyfill;
const { from, byteLength } = Buffer as unknown as Record<'from' | 'byteLength', Method>;
const prototype = Buffer.prototype as unknown as Record<string | symbol, Method>;
const { copy, equals, fill } = prototype as Record<'copy' | 'equals' | 'fill', Method>;
type Method = (this: unknown, ...args: unknown[]) => unknown;

/** A plain view, which is faster to make than a Buffer. */
const view = (bytes: Uint8Array, start = 0, end = bytes.length) =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + start, Math.max(0, end - start));
const asBuffer = <Value>(value: Value): Value =>
  value instanceof Uint8Array ? Object.setPrototypeOf(view(value), prototype) : value;
const clamp = (value: unknown, max: number) =>
  Math.min(Math.max(Math.trunc(Number(value)) || 0, 0), max);

Object.assign(Buffer, {
  from: (value: unknown, encoding?: unknown, length?: unknown) =>
    typeof value === 'string'
      ? asBuffer(encodingNamed((typeof encoding === 'string' && encoding) || 'utf8').encode(value))
      : from(value, encoding, length),
  isEncoding: (name: unknown) => typeof name === 'string' && encodings.has(name.toLowerCase()),
  byteLength(value: unknown, name?: string) {
    if (typeof value !== 'string')
      return Reflect.get(Object(value), 'byteLength') ?? byteLength(value);
    const encoding = encodingNamed(Buffer.isEncoding(name!) ? name : 'utf8');
    // For these two, Node assumes that the text is valid.
    if (encoding.name.startsWith('base64')) return (value.replace(/==?$/, '').length * 3) >>> 2;
    return encoding.name === 'hex' ? value.length >>> 1 : encoding.encode(value).length;
  },
  copyBytesFrom(source: Uint8Array, offset = 0, length = source.length) {
    const end = checkInteger('offset', offset, 0) + checkInteger('length', length, 0);
    return from(Uint8Array.prototype.slice.call(source, offset, end).buffer);
  },
});

function search(bytes: Uint8Array, step: 1 | -1, value: unknown, offset?: unknown, name?: string) {
  if (typeof offset === 'string') [offset, name] = [undefined, offset];
  let at = Math.trunc(Number(offset));
  if (Number.isNaN(at)) at = step === 1 ? 0 : bytes.length;
  if (at < 0) at = Math.max(at + bytes.length, -1);
  const needle =
    typeof value === 'string'
      ? encodingNamed(name).encode(value)
      : typeof value === 'number'
        ? [value & 255]
        : value;
  if (typeof value !== 'number' && !(needle instanceof Uint8Array))
    throw wrongType('value', 'a number, a string or bytes');
  const wanted = needle as Uint8Array;
  if (wanted.length === 0) return clamp(at, bytes.length);
  const unit =
    typeof value !== 'number' && encodings.get(String(name).toLowerCase())?.name === 'utf16le'
      ? 2
      : 1;
  const next = step === 1 ? Uint8Array.prototype.indexOf : Uint8Array.prototype.lastIndexOf;
  for (at = step === 1 ? Math.max(Math.floor(at / unit) * unit, 0) : at; at >= 0; at += step) {
    const found = (at = next.call(bytes, wanted[0]!, at));
    if (at < 0 || (at % unit === 0 && wanted.every((byte, i) => bytes[found + i] === byte)))
      return at;
  }
  return -1;
}

Object.assign(prototype, {
  toString(this: Uint8Array, name?: string, start?: unknown, end: unknown = this.length) {
    const part = view(this, clamp(start, this.length), clamp(end, this.length));
    return part.length === 0 ? '' : encodingNamed(name).decode(part);
  },
  write(this: Uint8Array, text: string, ...args: unknown[]) {
    if (typeof text !== 'string') throw wrongType('string', 'a string');
    const named = args.findIndex((arg) => typeof arg === 'string');
    const encoding = encodingNamed((named >= 0 && (args.splice(named, 1)[0] as string)) || 'utf8');
    const start = checkInteger('offset', args[0] ?? 0, 0, this.length);
    const length = checkInteger('length', args[1] ?? this.length, 0, this.length);
    const bytes = encoding.encode(text);
    let size = Math.min(bytes.length, length, this.length - start);
    // No part of a character is written.
    if (encoding.name === 'utf16le') size -= size % 2;
    if (encoding.name === 'utf8') while ((bytes[size]! & 0xc0) === 0x80) size--;
    this.set(bytes.subarray(0, size), start);
    return size;
  },
  fill(this: Uint8Array, value: unknown, ...args: unknown[]) {
    // The package misreads a text of one character in most encodings.
    const name = args.find((arg) => typeof arg === 'string');
    const pattern =
      typeof value === 'string' && value !== ''
        ? Buffer.from(value, name as BufferEncoding)
        : value;
    return fill.call(this, asBuffer(pattern) || 0, ...args.filter((arg) => arg !== name || !name));
  },
  copy(target: unknown, ...range: unknown[]) {
    const [at, start, end] = range.map((value) =>
      value === undefined ? value : Math.floor(Number(value)) || 0,
    );
    const source = this as unknown as Uint8Array;
    return start === source.length ? 0 : copy.call(this, asBuffer(target), at, start, end);
  },
  equals(other: unknown) {
    return equals.call(this, asBuffer(other));
  },
  indexOf(this: Uint8Array, ...args: [unknown]) {
    return search(this, 1, ...args);
  },
  lastIndexOf(this: Uint8Array, ...args: [unknown]) {
    return search(this, -1, ...args);
  },
  inspect(this: Buffer) {
    const more = this.length - 50;
    const rest = more > 0 ? ` ... ${more} more byte${more > 1 ? 's' : ''}` : '';
    return `<Buffer ${this.toString('hex', 0, 50).replaceAll(/..(?!$)/g, '$& ')}${rest}>`;
  },
});
prototype['toLocaleString'] = Reflect.get(prototype, 'toString');
prototype[Symbol.for('nodejs.util.inspect.custom')] = prototype['inspect']!;

// Undocumented, but parsers such as busboy call them.
for (const name of ['ascii', 'base64', 'base64url', 'hex', 'latin1', 'ucs2', 'utf8'] as const)
  prototype[`${name}Slice`] = function (start, end) {
    return asBuffer(this as Buffer).toString(name, start as number, end as number);
  };

// The package rounds negative fractions down in these.
for (const name of ['writeInt8', 'writeInt32BE']) {
  const write = prototype[name]!;
  prototype[name] = function (value, offset) {
    return write.call(this, Math.trunc(Number(value)), offset);
  };
}

for (const [type, size, set] of [
  ['Float', 4, 'setFloat32'],
  ['Double', 8, 'setFloat64'],
] as const)
  for (const order of ['LE', 'BE'])
    prototype[`write${type}${order}`] = function (value, offset = 0) {
      const bytes = this as Uint8Array;
      if (bytes.length < size)
        throw nodeError(
          RangeError,
          'ERR_BUFFER_OUT_OF_BOUNDS',
          'Attempt to access memory outside buffer bounds',
        );
      const start = checkInteger('offset', offset, 0, bytes.length - size);
      // Engines and processors differ in the bits of a NaN.
      const number = Number.isNaN(Number(value)) ? NaN : Number(value);
      new DataView(bytes.buffer, bytes.byteOffset)[set](start, number, order === 'LE');
      return start + size;
    };

// The sandbox gives this class to the Buffers among a job's inputs (encoding/node-buffers.ts).
Reflect.set(Uint8Array, Symbol.for('lull.Buffer'), Buffer);

export default {
  ...polyfill,
  kStringMaxLength: 2 ** 29 - 24,
  constants: { MAX_LENGTH: 2 ** 31 - 1, MAX_STRING_LENGTH: 2 ** 29 - 24 },
  atob: atob.bind(globalThis),
  btoa: btoa.bind(globalThis),
  Blob,
  File,
};
