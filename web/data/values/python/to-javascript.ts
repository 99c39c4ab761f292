// Converts an encoded Python value (docs/internals/protocol.md) to the closest JavaScript value,
// for pages, CSV and the SDK.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { makeFile } from '../../../lib/encoding/file-values.ts';
import {
  dictionary,
  first,
  scalar,
  utcDay,
  type Allocate,
  type Converters,
  type Entry,
  type Repeat,
} from './converter-helpers.ts';
import { dateOnly, withNanoseconds } from './exact-date.ts';
import { numpyConverters, typedArray } from './numpy-converters.ts';
import { pandasConverters } from './pandas-converters.ts';

const tooLargeToConvert = '(too large to convert; read this value from Python)';
/**
 * Ranges and aliases expand. This bounds the elements and characters that `bytes` encoded bytes may
 * become.
 */
const sizeMax = (bytes: number) => 2 ** 21 + 32 * bytes;
/** Printing a bigint takes quadratic time, so longer ones stay hexadecimal text. */
const hexDigitsMax = 8_400;

class TooLarge extends Error {}

/** What is left for lists and aliases, for repeated categories, and for the finished values. */
export type ConversionBudget = Record<'allocated' | 'repeated' | 'converted', number>;

export function conversionBudget(bytes: number): ConversionBudget {
  const size = sizeMax(bytes);
  return { allocated: size, repeated: size, converted: size };
}

/**
 * `tree` is the unpacked MessagePack. `decode` reads a JavaScript value inside it.
 * @throws Error if it is malformed
 */
export function toJavaScript(
  tree: unknown,
  budget: ConversionBudget,
  decode: (bytes: Uint8Array) => unknown,
): unknown {
  if (!Array.isArray(tree)) return tree;
  const shared = new Map<unknown, unknown>();
  const spend = spender(budget, 'allocated');
  const spendOnRepeats = spender(budget, 'repeated');
  const repeat: Repeat = (value) => {
    measure(value, spendOnRepeats);
    return value;
  };
  const allocate: Allocate = (length, element) => {
    spend(length);
    return Array.from({ length }, (_, at) => element(at));
  };
  const convert = (node: unknown): unknown => {
    if (!Array.isArray(node)) return node;
    const [tag, ...parts] = node as [string | number, ...unknown[]];
    if (tag === 'alias') {
      const value = shared.has(parts[0]) ? shared.get(parts[0]) : '[Circular]';
      measure(value, spend);
      return value;
    }
    if (tag === 'shared') return shared.set(parts[0], convert(parts[1])).get(parts[0]);
    if (tag === 'javascript') return decode(bytesIn(parts[0])!);
    const converted = parts.map(convert);
    return Object.hasOwn(converters, tag)
      ? converters[tag]!(converted as never, allocate, repeat)
      : `<${tag}>`;
  };
  try {
    const value = convert(tree);
    measure(value, spender(budget, 'converted'));
    return value;
  } catch (error) {
    if (error instanceof TooLarge) return tooLargeToConvert;
    throw error;
  }
}

function spender(
  budget: ConversionBudget,
  account: keyof ConversionBudget,
): (amount: number) => void {
  return (amount) => {
    if (!(amount >= 0)) throw new RangeError('invalid length');
    if (amount > budget[account]) throw new TooLarge();
    budget[account] -= amount;
  };
}

function measure(value: unknown, spend: (amount: number) => void): void {
  spend(1);
  if (typeof value === 'string') spend(value.length / 8);
  else if (ArrayBuffer.isView(value)) spend(value.byteLength / 8);
  else if (Array.isArray(value) || value instanceof Set || value instanceof Map)
    for (const part of value) measure(part, spend);
  else if (typeof value === 'object' && value !== null)
    for (const [key, part] of Object.entries(value)) {
      spend(key.length / 8);
      measure(part, spend);
    }
}

const pairs = (flat: readonly unknown[]) =>
  Array.from({ length: flat.length / 2 }, (_, at): Entry => [flat[2 * at], flat[2 * at + 1]]);
const second = ([, value]: readonly unknown[]) => value;
const padded = (value: number, digits = 2) => String(value).padStart(digits, '0');

/** A naive datetime counts as UTC. */
function dateOf([
  year,
  month,
  day,
  hour = 0,
  minute = 0,
  seconds = 0,
  micros = 0,
  ,
  ,
  offset,
]: readonly number[]): Date {
  const ms =
    ((hour * 60 + minute) * 60 + seconds - (offset ?? 0)) * 1_000 + Math.floor(micros / 1_000);
  return withNanoseconds(utcDay(year!, month!, day!, ms), (micros % 1_000) * 1_000);
}

const arrayTypes: Readonly<Record<string, string>> = {
  ...{ b: 'i1', B: 'u1', h: 'i2', H: 'u2', i: 'i4', I: 'u4' },
  ...{ l: 'i4', L: 'u4', q: 'i8', Q: 'u8', f: 'f4', d: 'f8' },
};
const arrayOf = ([code, data]: [string, unknown]) =>
  ArrayBuffer.isView(data) ? typedArray(arrayTypes[code] ?? 'u1', data) : data;

interface PythonClass {
  readonly name: string;
  readonly kind: string;
  readonly fields: readonly string[];
}

function instanceOf([{ name, kind, fields }, content, ...attributes]: [
  PythonClass,
  unknown,
  ...unknown[],
]): unknown {
  if (kind === 'exception') return { name, args: content };
  if (kind === 'plain') return dictionary(pairs(attributes));
  if (kind !== 'dataclass') return content;
  const values = new Map(pairs(attributes));
  return dictionary(fields.map((field) => [field, values.get(field) ?? null]));
}

const [list, tuple, dict] = [0, 1, 2];

const converters: Converters = {
  [list]: (elements: unknown[]) => elements,
  [tuple]: (elements: unknown[]) => elements,
  [dict]: (flat: unknown[]) => dictionary(pairs(flat)),
  set: (elements: unknown[]) => new Set(elements),
  frozenset: (elements: unknown[]) => new Set(elements),
  floats: ([data]: [unknown]) => Array.from(typedArray('f8', data)),
  int: ([hex]: [string]) =>
    hex.length > hexDigitsMax ? hex : hex.startsWith('-') ? -BigInt(hex.slice(1)) : BigInt(hex),
  str: ([data]: [unknown]) =>
    Array.from(typedArray('u2', data), (unit) => String.fromCharCode(unit as number)).join(''),
  'utf-32': ([data]: [unknown]) =>
    Array.from(typedArray('u4', data), (point) => String.fromCodePoint(point as number)).join(''),
  nan: () => NaN,
  complex: ([real, imag]: number[]) => ({ real, imag }),
  range: (parts: (number | bigint)[], allocate) => {
    const [start, stop, step] = parts.map(BigInt) as [bigint, bigint, bigint];
    return allocate(Math.max(0, Math.ceil(Number(stop - start) / Number(step))), (at) =>
      scalar(start + BigInt(at) * step),
    );
  },
  slice: ([start, stop, step]: unknown[]) => ({ start, stop, step }),
  array: arrayOf,
  memoryview: arrayOf,
  date: (parts: number[]) => dateOnly(dateOf(parts)),
  datetime: dateOf,
  time: ([hour, minute, seconds, micros]: [number, number, number, number]) =>
    `${padded(hour)}:${padded(minute)}:${padded(seconds)}${micros === 0 ? '' : `.${padded(micros, 6)}`}`,
  timedelta: ([days, seconds, micros]: [number, number, number]) =>
    ((days * 86_400 + seconds) * 1e6 + micros) / 1e6,
  Fraction: ([numerator, denominator]: [number, number]) => `${numerator}/${denominator}`,
  File: ([name, data, type]: [string, unknown, string]) =>
    makeFile(bytesIn(data)!, String(name), { type: String(type) }),
  'file-path': ([path, data, lastModified = 0]: [string, unknown, number?]) =>
    makeFile(bytesIn(data)!, path.split('/').at(-1)!, { type: '', lastModified }),
  class: ([, , name, kind, fields]: unknown[]) => ({ name, kind, fields }),
  instance: instanceOf,
  reference: second,
  pickle: second,
  json: second,
  'with-code': second,
  ...Object.fromEntries(
    'bytearray Counter OrderedDict defaultdict deque namespace iso-week struct_time zone Decimal UUID path type'
      .split(' ')
      .map((tag) => [tag, first]),
  ),
  ...numpyConverters,
  ...pandasConverters,
};
