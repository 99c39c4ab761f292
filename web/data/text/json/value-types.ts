// Records the types that a value loses in plain JSON (write-json.ts), and restores them. The record
// is kept beside the JSON, so programs that read only the JSON see no change.
import * as v from 'valibot';
import { bytesIn, isNumericArray } from '../../../lib/bytes/buffer-views.ts';
import { isFile, isPicture, makeFile } from '../../../lib/encoding/file-values.ts';
import { bytesOfBase64 } from '../../values/base64.ts';
import { entriesOf, isTextMap } from '../../values/write-json.ts';

/** The types that a value loses in JSON. A type's name alone stands for `{ type }`. */
export type ValueTypes = string | TypeRecord;

interface TypeRecord {
  readonly type?: string | undefined;
  /** Members are listed under the keys or positions that they have in the JSON. */
  readonly members?: Readonly<Record<string, ValueTypes>> | undefined;
  /** The keys of a Map that is written as an object, in the order that `JSON.parse` may lose. */
  readonly keys?: readonly string[] | undefined;
  readonly lastModified?: number | undefined;
  readonly colorSpace?: string | undefined;
}

/** Returns the types that the value would lose, or undefined if plain JSON holds it exactly. */
export function typesOf(value: unknown): ValueTypes | undefined {
  if (value === undefined || typeof value === 'bigint') return typeof value;
  if (typeof value === 'number')
    return Number.isFinite(value) && !Object.is(value, -0) ? undefined : numberType(value);
  if (typeof value !== 'object' || value === null) return undefined;
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (isFile(value)) return { type: 'Blob', lastModified: value.lastModified };
  if (isPicture(value))
    return { type, members: membersOf({ rgba: value.data }), colorSpace: value.colorSpace };
  if (isTextMap(value)) return { type, members: membersOf(value), keys: [...value.keys()] };
  if (
    value instanceof Map ||
    value instanceof Set ||
    (isNumericArray(value) && type.startsWith('Float'))
  )
    return { type, members: membersOf([...value]) };
  if (value instanceof Date || bytesIn(value) !== undefined) return type;
  const members = membersOf(value);
  return members && { members };
}

/** Negative zero gets a type of its own, because not every browser writes its sign. */
const numberType = (value: number) => (value === 0 ? '-0' : 'number');

function membersOf(parent: object): TypeRecord['members'] {
  const typed: [string, ValueTypes][] = [];
  for (const [key, member] of entriesOf(parent)) {
    const types = typesOf(member);
    if (types !== undefined) typed.push([key, types]);
  }
  return typed.length === 0 ? undefined : Object.fromEntries(typed);
}

const list = (plain: unknown) => v.parse(v.array(v.unknown()), plain);
const scalar = (plain: unknown) => v.parse(v.union([v.string(), v.number()]), plain);
const bytes = (plain: unknown) =>
  bytesOfBase64(v.parse(v.object({ base64: v.string() }), plain).base64);
const numbers = (plain: unknown) => v.parse(v.array(v.union([v.number(), v.nan()])), plain);
const bigints = (plain: unknown) => list(plain).map((each) => BigInt(scalar(each)));

interface Globals {
  readonly Float16Array?: new (numbers: number[]) => object;
  readonly ImageData: new (data: unknown, width: number, height: number, options: object) => object;
}
const globals = globalThis as unknown as Globals;

/** The functions that restore each type. Where a user has edited the JSON, the edit wins. */
const restorers: Readonly<Record<string, (plain: unknown, record: TypeRecord) => unknown>> = {
  undefined: (plain) => plain ?? undefined,
  number: (plain) => (/^(?:NaN|-?Infinity)$/.test(String(plain)) ? Number(plain) : plain),
  '-0': (plain) => (plain === 0 ? -0 : plain),
  bigint: (plain) => BigInt(scalar(plain)),
  Date: (plain) => new Date(plain === null ? NaN : scalar(plain)),
  Map(plain, { keys }) {
    if (keys === undefined)
      return new Map(v.parse(v.array(v.strictTuple([v.unknown(), v.unknown()])), plain));
    const entries = new Map(Object.entries(plain as object));
    const ordered = [...keys.filter((key) => entries.has(key)), ...entries.keys()];
    return new Map(ordered.map((key) => [key, entries.get(key)]));
  },
  Set: (plain) => new Set(list(plain)),
  ArrayBuffer: (plain) => bytes(plain).buffer,
  Uint8Array: bytes,
  Uint8ClampedArray: (plain) => new Uint8ClampedArray(bytes(plain)),
  ...Object.fromEntries(
    [Int8Array, Int16Array, Uint16Array, Int32Array, Uint32Array, Float32Array, Float64Array].map(
      (Type) => [Type.name, (plain: unknown) => new Type(numbers(plain))],
    ),
  ),
  Float16Array: (plain) => new (globals.Float16Array ?? Float32Array)(numbers(plain)),
  BigInt64Array: (plain) => new BigInt64Array(bigints(plain)),
  BigUint64Array: (plain) => new BigUint64Array(bigints(plain)),
  Blob(plain, { lastModified }) {
    const { name, type } = v.parse(
      v.object({ name: v.optional(v.string()), type: v.string() }),
      plain,
    );
    return makeFile(bytes(plain), name, {
      type,
      ...(lastModified !== undefined && { lastModified }),
    });
  },
  ImageData(plain, { colorSpace }) {
    const { rgba, width, height } = v.parse(
      v.object({ rgba: v.unknown(), width: v.number(), height: v.number() }),
      plain,
    );
    const pixelFormat = rgba instanceof Uint8ClampedArray ? 'rgba-unorm8' : 'rgba-float16';
    return new globals.ImageData(rgba, width, height, { colorSpace, pixelFormat });
  },
};

const recordSchema = v.object({
  type: v.optional(v.picklist(Object.keys(restorers))),
  members: v.optional(v.custom<object>((each) => typeof each === 'object' && each !== null)),
  keys: v.optional(v.array(v.string())),
  lastModified: v.optional(v.number()),
  colorSpace: v.optional(v.string()),
});

/**
 * Restores the value that `plain` was written from. Both arguments come from a file, and `plain` is
 * used up.
 * @throws Error if they do not fit each other
 */
export function withTypes(plain: unknown, types: unknown): unknown {
  if (types === undefined) return plain;
  const { members = {}, ...record } = v.parse(
    recordSchema,
    typeof types === 'string' ? { type: types } : types,
  );
  if (typeof plain === 'object' && plain !== null)
    for (const [key, memberTypes] of Object.entries(members))
      if (Object.hasOwn(plain, key))
        Reflect.set(plain, key, withTypes(Reflect.get(plain, key), memberTypes));
  return record.type === undefined ? plain : restorers[record.type]!(plain, record);
}
