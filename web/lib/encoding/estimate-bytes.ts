import { isObject } from './containers.ts';
import { isFile } from './file-values.ts';

/** Estimates a value's serialised size, within a small factor. Stops counting at `max`. */
export function estimateBytes(value: unknown, max = Infinity): number {
  let bytes = 0;
  const left: unknown[] = [value];
  const seen = new Set<object>();
  // Each pending value counts at least eight bytes.
  while (left.length > 0 && bytes + 8 * left.length < max) {
    const one = left.pop();
    bytes += 8;
    if (typeof one === 'string') bytes += one.length;
    else if (!isObject(one) || seen.size === seen.add(one).size) continue;
    else if (ArrayBuffer.isView(one) || one instanceof ArrayBuffer) bytes += one.byteLength;
    else if (isFile(one)) bytes += one.size;
    else if (Array.isArray(one) && one.length * 8 > max) return max;
    else if (one instanceof Map) for (const [key, entry] of one) left.push(key, entry);
    else if (one instanceof Set) for (const entry of one) left.push(entry);
    // A loop would visit each hole of a sparse array.
    else if (Array.isArray(one)) for (const entry of Object.values(one)) left.push(entry);
    else for (const [key, entry] of Object.entries(one)) left.push(key, entry);
  }
  return Math.min(max, bytes + 8 * left.length);
}
