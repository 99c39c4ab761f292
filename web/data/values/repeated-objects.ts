// Finds an object that one value refers to twice. The codec has no references, so it arrives as
// two.
import { isFile } from '../../kernel/lib/encoding/file-values.ts';

/**
 * Whether an object's identity matters. That of dates and files does not, because code hardly ever
 * changes them or compares their identity.
 */
const hasIdentity = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !(value instanceof Date) && !isFile(value);

export function repeatsAnObject(root: unknown): boolean {
  if (!hasIdentity(root)) return false;
  // A set that grows during a loop over it is its own queue.
  const seen = new Set<object>().add(root);
  for (const value of seen)
    for (const part of partsOf(value)) {
      if (!hasIdentity(part)) continue;
      if (seen.has(part)) return true;
      seen.add(part);
    }
  return false;
}

function partsOf(value: object): Iterable<unknown> {
  if (ArrayBuffer.isView(value)) return [];
  if (value instanceof Map) return [...value.keys(), ...value.values()];
  return Array.isArray(value) || value instanceof Set ? value : Object.values(value);
}
