// Implements Node's deep equality, for `node:util` and in place of the outdated one in the package
// `assert`.
import { bytesOf } from './bytes.ts';

type Equal = (a: unknown, b: unknown) => boolean;

const tagOf = (value: unknown) => Object.prototype.toString.call(value);
const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
const isEnumerable = (owner: object, key: PropertyKey) =>
  Object.prototype.propertyIsEnumerable.call(owner, key);

/** What an object holds apart from its enumerable properties, as values to compare in order. */
function stateOf(value: object): unknown[] {
  if (value instanceof RegExp) return [value.source, value.flags, value.lastIndex];
  if (value instanceof URL) return [value.href];
  if (value instanceof Error)
    return [value.name, value.message, 'cause' in value, value.cause, Reflect.get(value, 'errors')];
  if (Array.isArray(value)) return [value.length];
  if (value instanceof Map || value instanceof Set) return [value.size];
  // The contents of these objects cannot be read, so each equals only itself.
  if ([WeakMap, WeakSet, Promise].some((Type) => value instanceof Type)) return [Symbol()];
  const Box = [Date, Number, String, Boolean, BigInt, Symbol].find((Type) => value instanceof Type);
  return Box ? [(Box.prototype as object).valueOf.call(value)] : [];
}

/** Pairs each entry of `a` with a different one of `b`. */
function haveEqualEntries(
  a: Map<unknown, unknown> | Set<unknown>,
  b: typeof a,
  equal: Equal,
): boolean {
  const isPaired = (key: unknown) =>
    !isObject(key) &&
    a.has(key) &&
    b.has(key) &&
    (a instanceof Set || equal(a.get(key), (b as typeof a).get(key)));
  const [left, right] = [a, b].map((one) => [...one.entries()].filter(([key]) => !isPaired(key)));
  return left!.every(([key, value]) => {
    const at = right!.findIndex(
      (other) => equal(key, other[0]) && (a instanceof Set || equal(value, other[1])),
    );
    return at >= 0 && right!.splice(at, 1).length > 0;
  });
}

function comparison(isStrict: boolean): Equal {
  /** The pairs that are being compared. One that recurs is part of a cycle. */
  const open: [object, object][] = [];
  const keysOf = (value: object) =>
    isStrict
      ? Reflect.ownKeys(value).filter((key) => isEnumerable(value, key))
      : Object.keys(value);

  function haveEqualContents(a: object, b: object): boolean {
    if (isStrict && Object.getPrototypeOf(a) !== Object.getPrototypeOf(b)) return false;
    if (
      tagOf(a) !== tagOf(b) ||
      Array.isArray(a) !== Array.isArray(b) ||
      a instanceof Error !== b instanceof Error
    )
      return false;
    const [state, otherState] = [stateOf(a), stateOf(b)];
    if (
      state.length !== otherState.length ||
      !state.every((value, at) => equal(value, otherState[at]))
    )
      return false;
    if (
      /(?:ArrayBuffer|DataView)]$/.test(tagOf(a)) &&
      !bytesOf(a as DataView).equals(bytesOf(b as DataView))
    )
      return false;
    const keys = keysOf(a);
    return (
      keys.length === keysOf(b).length &&
      keys.every(
        (key) => isEnumerable(b, key) && equal(Reflect.get(a, key), Reflect.get(b, key)),
      ) &&
      (!(a instanceof Map || a instanceof Set) || haveEqualEntries(a, b as typeof a, equal))
    );
  }

  function equal(a: unknown, b: unknown): boolean {
    if (Object.is(a, b)) return true;
    // oxlint-disable-next-line eqeqeq -- the loose comparison is defined by it
    if (!isObject(a) || !isObject(b)) return !isStrict && !isObject(a) && !isObject(b) && a == b;
    if (open.some((pair) => pair[0] === a && pair[1] === b)) return true;
    open.push([a, b]);
    const result = haveEqualContents(a, b);
    open.pop();
    return result;
  }
  return equal;
}

export const isDeepEqual: Equal = (a, b) => comparison(false)(a, b);
export const isDeepStrictEqual: Equal = (a, b) => comparison(true)(a, b);
