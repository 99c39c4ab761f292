// NumPy values in JavaScript: numeric arrays are typed arrays, nested in lists if they have several
// dimensions.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { fromFloat16 } from '../../../lib/bytes/float16.ts';
import {
  entriesOf,
  first,
  scalar,
  utcDay,
  type Allocate,
  type Converters,
} from './converter-helpers.ts';
import { dateOnly, withNanoseconds } from './exact-date.ts';

interface Elements extends ArrayLike<unknown> {
  slice(from: number, end: number): Elements;
}

const typedArrays: Readonly<Record<string, new (buffer: ArrayBuffer) => Elements>> = {
  i1: Int8Array,
  u1: Uint8Array,
  i2: Int16Array,
  u2: Uint16Array,
  i4: Int32Array,
  u4: Uint32Array,
  i8: BigInt64Array,
  u8: BigUint64Array,
  f4: Float32Array,
  f8: Float64Array,
};

/** `type` is a kind and a size in bytes, such as "f8". */
export const typedArray = (type: string, data: unknown): Elements =>
  new typedArrays[type]!(new Uint8Array(bytesIn(data)!).buffer);

export const numpyConverters: Converters = {
  'numpy.array': ([dtype, shape, data]: [string, number[], unknown], allocate) =>
    Array.isArray(data) || ArrayBuffer.isView(data)
      ? nested(elementsOf(dtype.slice(1), data, allocate), shape, allocate)
      : records(
          entriesOf(data).map(([, field]) => field),
          shape,
          allocate,
        ),
  'numpy.scalar': ([dtype, item]: [string, number | bigint]) =>
    /^.m8/i.test(dtype) ? timeOf(dtype.slice(1), BigInt(item)) : item,
  'numpy.masked': ([data, mask]: [unknown, unknown], allocate) => masked(data, mask, allocate),
  'numpy.masked-constant': () => null,
  'numpy.view': first,
  'numpy.dtype': first,
};

function elementsOf(type: string, data: unknown[] | ArrayBufferView, allocate: Allocate): Elements {
  if (Array.isArray(data)) return data;
  const convert = <T>(from: string, element: (value: never) => T) => {
    const values = typedArray(from, data);
    return allocate(values.length, (at) => element(values[at] as never));
  };
  if (type === 'b1') return convert('u1', Boolean);
  if (type === 'f2') return Float32Array.from(convert('u2', fromFloat16));
  if (/^m8/i.test(type)) return convert('i8', (count: bigint) => timeOf(type, count));
  if (!type.startsWith('c')) return typedArray(type, data);
  const parts = data as Float64Array;
  return allocate(parts.length / 2, (at) => ({ real: parts[2 * at], imag: parts[2 * at + 1] }));
}

function nested(
  elements: Elements,
  [length, ...inner]: readonly number[],
  allocate: Allocate,
): unknown {
  if (length === undefined) return scalar(elements[0]);
  if (inner.length === 0) return elements;
  if (inner.length > 64) throw new RangeError('too many dimensions');
  const size = elements.length / length;
  return allocate(length, (at) =>
    nested(elements.slice(at * size, (at + 1) * size), inner, allocate),
  );
}

function records(
  fields: readonly unknown[],
  [length, ...inner]: readonly number[],
  allocate: Allocate,
): unknown {
  if (length === undefined) return fields.map(scalar);
  if (inner.length > 64) throw new RangeError('too many dimensions');
  const fieldsAt = (at: number) =>
    allocate(fields.length, (field) => (fields[field] as Elements)[at]);
  return allocate(length, (at) => records(fieldsAt(at), inner, allocate));
}

function masked(data: unknown, mask: unknown, allocate: Allocate): unknown {
  if (!Array.isArray(data) && !ArrayBuffer.isView(data)) return mask === true ? null : scalar(data);
  const elements = data as Elements;
  return allocate(elements.length, (at) =>
    masked(elements[at], Array.isArray(mask) ? mask[at] : mask, allocate),
  );
}

const nanosecondsPer: Readonly<Record<string, number>> = {
  W: 6_048e11,
  D: 864e11,
  h: 36e11,
  m: 6e10,
  s: 1e9,
  ms: 1e6,
  us: 1e3,
  ns: 1,
};
const notATime = -(2n ** 63n);

/** A datetime64 as a Date, a timedelta64 in seconds; as text where its unit has no such meaning. */
function timeOf(type: string, count: bigint): unknown {
  if (count === notATime) return null;
  const [, multiple, unit = ''] = /\[(\d*)(\w+)\]/.exec(type) ?? [];
  const units = count * BigInt(multiple || 1);
  const isDate = type.startsWith('M');
  if (isDate && (unit === 'Y' || unit === 'M'))
    return dateOnly(utcDay(1970, 1 + Number(units) * (unit === 'Y' ? 12 : 1), 1));
  if (nanosecondsPer[unit] === undefined) return `${units} ${unit}`;
  const nanoseconds = units * BigInt(nanosecondsPer[unit]);
  if (!isDate) return Number(nanoseconds) / 1e9;
  // Before 1970, `%` alone would give a negative remainder.
  const rest = ((nanoseconds % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const date = utcDay(1970, 1, 1, Number((nanoseconds - rest) / 1_000_000n));
  return unit === 'D' || unit === 'W' ? dateOnly(date) : withNanoseconds(date, Number(rest));
}
