// What the conversions from Python to JavaScript values have in common.
import { decodeTimestampExtension } from '@msgpack/msgpack';

/** Creates a list. Lengths are untrusted, so the total is bounded. */
export type Allocate = <T>(length: number, element: (index: number) => T) => T[];

/** Returns a value that is used once more, after counting its whole size. */
export type Repeat = <T>(value: T) => T;

/**
 * By tag. The parts are converted already. They are not validated: a wrong type throws, or garbles
 * only its own result.
 */
export type Converters = Readonly<
  Record<string, (parts: never, allocate: Allocate, repeat: Repeat) => unknown>
>;

export type Entry = readonly [key: unknown, value: unknown];

/** An object if one can hold these keys in this order, and a Map otherwise. */
export function dictionary(entries: readonly Entry[]): unknown {
  if (entries.every(([key]) => typeof key === 'string' && key !== '__proto__')) {
    const object = Object.fromEntries(entries) as object;
    if (Object.keys(object).every((key, at) => key === entries[at]![0])) return object;
  }
  return new Map(entries);
}

export const entriesOf = (value: unknown): Entry[] =>
  value instanceof Map ? [...value] : Object.entries(value as object);

/**
 * The kernel may not name the Date constructor, which can read the clock, so dates come from the
 * codec. Months count from 1.
 */
export function utcDay(year: number, month: number, day: number, plusMs = 0): Date {
  const date = decodeTimestampExtension(new Uint8Array(4));
  date.setTime(date.setUTCFullYear(year, month - 1, day) + plusMs);
  return date;
}

export const first = ([value]: readonly unknown[]): unknown => value;

/**
 * Elements of a 64-bit array are bigints, but a single Python int is a number where that is exact.
 */
export const scalar = (value: unknown): unknown =>
  typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value;
