// Takes the containers in a value apart, and puts them together again.
import { pythonBytesOf } from './encoded-python-value.ts';
import { isFile } from './file-values.ts';

/**
 * A 'sparse' array has holes or named properties. A 'dictionary' is an object without a prototype,
 * which only an app's state keeps.
 */
export type ContainerKind = 'array' | 'sparse' | 'object' | 'dictionary' | 'map' | 'set';

export const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null;

/** Unlike `instanceof`, this also knows the built-in classes of other realms. */
export const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

const leafTag = /^(?:Date|ArrayBuffer|ImageData)$/;

/** A 'leaf', such as a date, holds no other values. */
export function kindOf(value: object): Exclude<ContainerKind, 'dictionary'> | 'leaf' {
  if (Array.isArray(value)) return isDense(value) ? 'array' : 'sparse';
  if (Object.getPrototypeOf(value) === Object.prototype)
    return pythonBytesOf(value) ? 'leaf' : 'object';
  if (ArrayBuffer.isView(value) || isFile(value)) return 'leaf';
  const tag = tagOf(value);
  return tag === 'Map' ? 'map' : tag === 'Set' ? 'set' : leafTag.test(tag) ? 'leaf' : 'object';
}

/** Listing the values is many times faster than listing the keys, which are texts. */
const isDense = (array: readonly unknown[]): boolean =>
  Object.values(array).length === array.length &&
  (!array.includes(undefined) || array.findIndex((_, at) => !(at in array)) < 0);

/** The elements, or else the keys and values in turn. A sparse array's first key is 'length'. */
export function childrenOf(value: object, kind: ContainerKind): readonly unknown[] {
  if (kind === 'array') return value as unknown[];
  if (kind === 'set') return [...(value as Set<unknown>)];
  const children: unknown[] = kind === 'sparse' ? ['length', (value as unknown[]).length] : [];
  if (kind === 'map')
    for (const [key, child] of value as Map<unknown, unknown>) children.push(key, child);
  else
    for (const key of Object.keys(value))
      children.push(key, (value as Record<string, unknown>)[key]);
  return children;
}

/** @throws for an unknown kind */
export function emptyContainer(kind: ContainerKind): object {
  switch (kind) {
    case 'array':
    case 'sparse':
      return [];
    case 'object':
      return {};
    case 'dictionary':
      return Object.create(null) as object;
    case 'map':
      return new Map();
    case 'set':
      return new Set();
    default:
      throw new RangeError('an unknown kind of container');
  }
}

/** Adds the children that `childrenOf` lists to an empty container, and returns it. */
export function fillContainer(
  value: object,
  kind: ContainerKind,
  children: readonly unknown[],
): object {
  if (kind === 'array') for (const child of children) (value as unknown[]).push(child);
  else if (kind === 'set') for (const child of children) (value as Set<unknown>).add(child);
  else
    for (let at = 0; at < children.length; at += 2) {
      const [key, child] = [children[at], children[at + 1]];
      if (kind === 'map') (value as Map<unknown, unknown>).set(key, child);
      else if (kind === 'sparse' && key === 'length') setLength(value as unknown[], child);
      else if (key !== '__proto__') (value as Record<string, unknown>)[key as string] = child;
      else Object.defineProperty(value, key, { value: child, ...ordinaryProperty });
    }
  return value;
}

const ordinaryProperty = { writable: true, enumerable: true, configurable: true };

/** V8 allocates room for the holes of an array, unless the array has once been far too long. */
function setLength(array: unknown[], length: unknown): void {
  array.length = 2 ** 32 - 1;
  array.length = length as number;
}
