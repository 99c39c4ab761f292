// Removes from the Worker's global scope everything that a computation does not need. This is only
// a second line of defence and keeps things tidy. The actual boundary is the opaque origin with its
// content security policy.
import { allowedGlobals } from '../../web/data/values/allowed-globals.ts';

/**
 * For allowed classes that can also reach outside, or hold unaccounted memory: the members to keep.
 */
const allowedMembers: Readonly<Record<string, readonly string[]>> = {
  Performance: ['now', 'timeOrigin', 'toJSON'],
  Crypto: ['getRandomValues', 'randomUUID'],
};

/**
 * Returns the names that could be neither deleted nor overwritten. In known browsers there are
 * none.
 */
export function scrub(scope: object): string[] {
  const unremovable: string[] = [];
  const outside = scope as Record<string, unknown>;
  for (const [name, parts] of Object.entries(allowedMembers)) {
    const prototype = (outside[name] as { prototype?: object } | undefined)?.prototype;
    if (prototype !== undefined) removeAllBut(prototype, new Set(parts), unremovable);
  }
  for (const [owner, name] of [
    [outside['URL'], 'createObjectURL'],
    [outside['URL'], 'revokeObjectURL'],
    [outside['WebAssembly'], 'compileStreaming'],
    [outside['WebAssembly'], 'instantiateStreaming'],
  ] as const) {
    if (owner !== undefined && owner !== null) remove(owner, name, unremovable);
  }
  // Goes through the scope, DedicatedWorkerGlobalScope.prototype and WorkerGlobalScope.prototype.
  // EventTarget.prototype stays as it is.
  for (
    let object: object | null = scope;
    object !== null && object !== EventTarget.prototype;
    object = Object.getPrototypeOf(object) as object | null
  ) {
    if (object === Object.prototype) break;
    removeAllBut(object, allowedGlobals, unremovable);
  }
  return unremovable;
}

function removeAllBut(
  object: object,
  names: ReadonlySet<PropertyKey>,
  unremovable: string[],
): void {
  for (const key of Reflect.ownKeys(object)) {
    if (typeof key === 'string' && !names.has(key)) remove(object, key, unremovable);
  }
}

function remove(object: object, key: string, unremovable: string[]): void {
  if (Reflect.deleteProperty(object, key)) return;
  // Constants such as TEMPORARY cannot be deleted, but they are harmless.
  const left = Reflect.getOwnPropertyDescriptor(object, key);
  if (left !== undefined && 'value' in left && Object(left.value) !== left.value) return;
  if (!Reflect.defineProperty(object, key, { value: undefined, writable: false }))
    unremovable.push(key);
}
