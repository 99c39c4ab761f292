// Finds the numbers in an encoded value (value-codec.ts). It walks the bytes without decoding them,
// because they come from untrusted code.
import { pythonExtension } from '../../lib/encoding/encoded-python-value.ts';

/** Gets the value's bytes in order, as ranges. */
export interface NumberVisitor {
  /** An integer or a big-endian float, whose range begins with its tag. */
  number(x: number, from: number, end: number): void;
  /** The elements of a typed array of little-endian floats. */
  floats(bytesEach: 4 | 8, from: number, end: number): void;
  other(from: number, end: number): void;
}

const depthMax = 100;
/** Extensions whose content is an encoded value: Map, Set, files or pictures, and Python values. */
const nested: ReadonlySet<number> = new Set([1, 2, 7, pythonExtension]);
const typedArray = 4;
/** By the kind of typed array. */
const floatSizes: Readonly<Partial<Record<number, 4 | 8>>> = { 6: 4, 7: 8 };

export const viewOf = ({ buffer, byteOffset, byteLength }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, byteLength);

/** Returns whether the bytes are exactly one value. */
export function visitNumbers(bytes: Uint8Array, visitor: NumberVisitor): boolean {
  try {
    return walk(bytes, viewOf(bytes), visitor, 0, 0) === bytes.length;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

const ignore = () => undefined;
const skipper: NumberVisitor = { number: ignore, floats: ignore, other: ignore };

/** Where the value that begins at `at` ends. @throws RangeError if there is none */
export const endOfValue = (bytes: Uint8Array, at: number): number =>
  walk(bytes, viewOf(bytes), skipper, at, 0);

/**
 * Visits the value that begins at `at`, and returns where it ends.
 * @throws RangeError if there is none
 */
function walk(
  bytes: Uint8Array,
  view: DataView,
  visitor: NumberVisitor,
  at: number,
  depth: number,
): number {
  if (depth > depthMax) throw new RangeError('nested too deeply');
  const tag = view.getUint8(at);
  const pass = (end: number): number => {
    if (end > bytes.length) throw new RangeError('truncated value');
    visitor.other(at, end);
    return end;
  };
  const several = (count: number, from: number): number => {
    let next = pass(from);
    for (let i = 0; i < count; i++) next = walk(bytes, view, visitor, next, depth + 1);
    return next;
  };
  const number = (x: number, end: number): number => {
    visitor.number(x, at, end);
    return end;
  };
  const extension = (length: number, from: number): number => {
    const end = from + length;
    if (end > bytes.length) throw new RangeError('truncated value');
    const type = view.getInt8(from - 1);
    const size = type === typedArray && length > 0 ? floatSizes[bytes[from]!] : undefined;
    if (nested.has(type)) walk(bytes, view, visitor, pass(from), depth + 1);
    else if (size === undefined) pass(end);
    else visitor.floats(size, pass(from + 1), end);
    return end;
  };
  if (tag <= 0x7f) return number(tag, at + 1);
  if (tag <= 0x8f) return several(2 * (tag & 0x0f), at + 1);
  if (tag <= 0x9f) return several(tag & 0x0f, at + 1);
  if (tag <= 0xbf) return pass(at + 1 + (tag & 0x1f));
  if (tag >= 0xe0) return number(tag - 0x100, at + 1);
  switch (tag) {
    case 0xc4:
    case 0xd9:
      return pass(at + 2 + view.getUint8(at + 1));
    case 0xc5:
    case 0xda:
      return pass(at + 3 + view.getUint16(at + 1));
    case 0xc6:
    case 0xdb:
      return pass(at + 5 + view.getUint32(at + 1));
    case 0xc7:
      return extension(view.getUint8(at + 1), at + 3);
    case 0xc8:
      return extension(view.getUint16(at + 1), at + 4);
    case 0xc9:
      return extension(view.getUint32(at + 1), at + 6);
    case 0xca:
      return number(view.getFloat32(at + 1), at + 5);
    case 0xcb:
      return number(view.getFloat64(at + 1), at + 9);
    case 0xcc:
      return number(view.getUint8(at + 1), at + 2);
    case 0xcd:
      return number(view.getUint16(at + 1), at + 3);
    case 0xce:
      return number(view.getUint32(at + 1), at + 5);
    case 0xcf:
      return number(Number(view.getBigUint64(at + 1)), at + 9);
    case 0xd0:
      return number(view.getInt8(at + 1), at + 2);
    case 0xd1:
      return number(view.getInt16(at + 1), at + 3);
    case 0xd2:
      return number(view.getInt32(at + 1), at + 5);
    case 0xd3:
      return number(Number(view.getBigInt64(at + 1)), at + 9);
    case 0xd4:
    case 0xd5:
    case 0xd6:
    case 0xd7:
    case 0xd8:
      return extension(2 ** (tag - 0xd4), at + 2);
    case 0xdc:
      return several(view.getUint16(at + 1), at + 3);
    case 0xdd:
      return several(view.getUint32(at + 1), at + 5);
    case 0xde:
      return several(2 * view.getUint16(at + 1), at + 3);
    case 0xdf:
      return several(2 * view.getUint32(at + 1), at + 5);
    default:
      return pass(at + 1);
  }
}
