// Prepares values for Python. Pyodide's conversion (JsProxy.to_py) handles numbers, strings, arrays
// and plain objects correctly. Other types are wrapped here, and program.py unwraps them.
import { isFile, type FileLike } from '../../../web/lib/encoding/file-values.ts';
import { pythonBytesOf } from '../../../web/lib/encoding/encoded-python-value.ts';
import type { PythonRow } from '../../../web/data/values/python/decode-item.ts';

/** Not a plain object, so Pyodide's conversion delegates it to program.py. */
class Wrapped {
  constructor(
    readonly kind: string,
    public content: unknown,
    readonly name = '',
    readonly type = '',
  ) {}
}

/** Files whose bytes have to be read before Python can have them. */
let unread: { readonly wrapped: Wrapped; readonly file: FileLike }[] = [];

/**
 * May mutate the value, so the caller must own it. Returns a promise only if the value contains
 * files.
 */
export function forPython(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (pythonBytesOf(value)) return new Wrapped('input', pythonBytesOf(value));
  if ('lull:row' in value) return new Wrapped('row', (value as PythonRow)['lull:row']);
  // A reduce step gets a list of results, which are untrusted.
  const made =
    Array.isArray(value) && value.some(pythonBytesOf)
      ? new Wrapped('results', wrap(value, new Map()))
      : wrap(value, new Map());
  if (unread.length === 0) return made;
  const files = unread;
  unread = [];
  const read = files.map(async ({ wrapped, file }) => {
    wrapped.content = new Uint8Array(await file.arrayBuffer());
  });
  return Promise.all(read).then(() => made);
}

/** The bytes of an item from Python. Pyodide's conversion would be a quarter of a short call. */
export const encodedInputOf = (item: unknown): unknown =>
  item instanceof Wrapped && item.kind === 'input' ? item.content : undefined;

/** `seen` has what each object so far has become, so that one that is held twice stays one. */
function wrap(value: unknown, seen: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (seen.has(value)) return seen.get(value);
  const wrapped = wrapperOf(value);
  seen.set(value, wrapped);
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++)
      if (typeof value[i] === 'object') value[i] = wrap(value[i], seen);
  } else if (value instanceof Map || value instanceof Set)
    (wrapped as Wrapped).content = wrap([...value], seen);
  else if (wrapped === value) {
    const parts = value as Record<string, unknown>;
    for (const key in parts)
      // Python has no undefined. Without the key, `get` gives its default, as JavaScript would.
      if (parts[key] === undefined) delete parts[key];
      else if (typeof parts[key] === 'object') parts[key] = wrap(parts[key], seen);
  }
  return wrapped;
}

/** Returns the value itself if Pyodide converts it. The wrapper of a Map or Set is still empty. */
function wrapperOf(value: object): unknown {
  if (Array.isArray(value)) return value;
  if (pythonBytesOf(value)) return new Wrapped('result', pythonBytesOf(value));
  if (ArrayBuffer.isView(value)) return fromView(value);
  if (value instanceof ArrayBuffer) return new Wrapped('bytes', new Uint8Array(value));
  if (value instanceof Date)
    return Number.isNaN(value.getTime()) ? null : new Wrapped('date', value.getTime());
  // Python keys must be hashable, so maps and sets are built in Python.
  if (value instanceof Map) return new Wrapped('map', undefined);
  if (value instanceof Set) return new Wrapped('set', undefined);
  if (isFile(value)) {
    const wrapped = new Wrapped('file', undefined, value.name ?? '', value.type);
    unread.push({ wrapped, file: value });
    return wrapped;
  }
  return value;
}

function fromView(view: ArrayBufferView): Wrapped {
  const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  const kind = Object.prototype.toString.call(view).slice(8, -1);
  if (kind === 'Uint8Array' || kind === 'Uint8ClampedArray' || kind === 'DataView')
    return new Wrapped('bytes', bytes);
  if (kind !== 'Float16Array') return new Wrapped(kind, bytes);
  const wider = Float32Array.from(view as unknown as ArrayLike<number>);
  return new Wrapped('Float32Array', new Uint8Array(wider.buffer));
}
