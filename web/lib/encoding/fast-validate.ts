// Validates untrusted data against a valibot schema, with a fast path. Nearly all input is valid,
// so each schema is compiled once into a plain predicate, which is several times faster than
// valibot because it does not rebuild the value. Only input that fails the predicate goes through
// valibot, which decides and produces the message.
import * as v from 'valibot';

export type Parsed<T> =
  | { readonly success: true; readonly output: T }
  | { readonly success: false; readonly message: string };

/**
 * Returns the same verdict and output as `v.safeParse`. Input that passes the fast path is returned
 * without copying, so the caller must own it.
 */
export function parse<T>(schema: v.GenericSchema<unknown, T>, input: unknown): Parsed<T> {
  let test = tests.get(schema);
  if (test === undefined) tests.set(schema, (test = testOf(schema as unknown as SchemaInternals)));
  if (test(input)) return { success: true, output: input as T };
  const parsed = v.safeParse(schema, input);
  return parsed.success
    ? { success: true, output: parsed.output }
    : { success: false, message: parsed.issues[0].message };
}

/** Returns true only if the schema's output equals its input, with the keys in the same order. */
type Test = (input: unknown) => boolean;

/** The fields of the library's schemas and actions that are read here. */
interface SchemaInternals {
  readonly kind: string;
  readonly type: string;
  readonly entries?: Readonly<Record<string, SchemaInternals>>;
  readonly item?: SchemaInternals;
  readonly items?: readonly SchemaInternals[];
  readonly key?: SchemaInternals | string;
  readonly value?: SchemaInternals;
  readonly wrapped?: SchemaInternals;
  readonly default?: unknown;
  readonly fallback?: unknown;
  readonly literal?: unknown;
  readonly options?: readonly unknown[];
  readonly check?: Test;
  readonly pipe?: readonly SchemaInternals[];
  readonly requirement?: unknown;
}

const tests = new WeakMap<object, Test>();
/** For schemas that only the library can check. */
const never: Test = () => false;

function testOf(schema: SchemaInternals): Test {
  if (schema.fallback !== undefined || schema.default !== undefined) return never;
  if (schema.pipe !== undefined) {
    const steps = schema.pipe
      .filter(({ kind }) => kind !== 'metadata')
      .map((step, at) => (at === 0 ? testOf(step) : actionOf(step)));
    return (input) => {
      for (const step of steps) if (!step(input)) return false;
      return true;
    };
  }
  switch (schema.type) {
    case 'unknown':
      return () => true;
    case 'string':
      return (input) => typeof input === 'string';
    case 'number':
      return (input) => typeof input === 'number' && !Number.isNaN(input);
    case 'boolean':
      return (input) => typeof input === 'boolean';
    case 'literal': {
      const { literal } = schema;
      return (input) => input === literal;
    }
    case 'picklist': {
      const options = schema.options!;
      return (input) => options.includes(input);
    }
    case 'custom':
      return schema.check!;
    case 'nullable': {
      const wrapped = testOf(schema.wrapped!);
      return (input) => input === null || wrapped(input);
    }
    case 'optional': {
      const wrapped = testOf(schema.wrapped!);
      return (input) => input === undefined || wrapped(input);
    }
    case 'array':
      return arrayOf(testOf(schema.item!));
    case 'strict_tuple':
      return tupleOf(schema.items!.map(testOf));
    case 'record':
      return recordOf(testOf(schema.key as SchemaInternals), testOf(schema.value!));
    case 'strict_object':
      return objectOf(schema.entries!);
    case 'variant':
      return variantOf(schema.key as string, schema.options as readonly SchemaInternals[]);
    default:
      return never;
  }
}

function actionOf({ kind, type, requirement }: SchemaInternals): Test {
  if (kind !== 'validation') return never;
  const limit = requirement as number;
  switch (type) {
    case 'max_length':
      return (input) => (input as string).length <= limit;
    case 'min_length':
      return (input) => (input as string).length >= limit;
    case 'max_value':
      return (input) => (input as number) <= limit;
    case 'min_value':
      return (input) => (input as number) >= limit;
    case 'safe_integer':
      return Number.isSafeInteger;
    case 'finite':
      return Number.isFinite;
    case 'regex':
      return (input) => (requirement as RegExp).test(input as string);
    case 'check':
      return requirement as Test;
    default:
      return never;
  }
}

function arrayOf(item: Test): Test {
  return (input) => {
    if (!Array.isArray(input)) return false;
    for (const each of input as readonly unknown[]) if (!item(each)) return false;
    return true;
  };
}

function tupleOf(items: readonly Test[]): Test {
  return (input) =>
    Array.isArray(input) &&
    input.length === items.length &&
    items.every((item, at) => item(input[at]));
}

const isPlain = (input: unknown): input is Readonly<Record<string, unknown>> =>
  typeof input === 'object' && input !== null && Object.getPrototypeOf(input) === Object.prototype;

/** Keys that the library drops. */
const isUnsafeKey = (key: string) =>
  key === '__proto__' || key === 'prototype' || key === 'constructor';

function recordOf(key: Test, value: Test): Test {
  return (input) => {
    if (!isPlain(input)) return false;
    for (const name in input)
      if (isUnsafeKey(name) || !key(name) || !value(input[name])) return false;
    return true;
  };
}

function objectOf(entries: Readonly<Record<string, SchemaInternals>>): Test {
  const names = Object.keys(entries);
  const values = names.map((name) => testOf(entries[name]!));
  const mayLack = names.map(
    (name) => entries[name]!.type === 'optional' && entries[name]!.default === undefined,
  );
  return (input) => {
    if (!isPlain(input)) return false;
    let at = 0;
    for (const name in input) {
      while (names[at] !== name) if (at >= names.length || !mayLack[at++]) return false;
      if (!values[at++]!(input[name])) return false;
    }
    for (; at < names.length; at++) if (!mayLack[at]) return false;
    return true;
  };
}

function variantOf(key: string, options: readonly SchemaInternals[]): Test {
  const byTag = new Map<unknown, Test>();
  for (const option of options) {
    const tag = option.entries?.[key];
    // If two options have the same tag, the library takes the first that fits; that case is left to
    // it.
    if (
      option.type !== 'strict_object' ||
      option.pipe !== undefined ||
      tag?.type !== 'literal' ||
      byTag.has(tag.literal)
    )
      return never;
    byTag.set(tag.literal, testOf(option));
  }
  return (input) => isPlain(input) && byTag.get(input[key])?.(input) === true;
}
