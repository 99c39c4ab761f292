// Finds the typed arrays of a value that share memory, so that a write through one still reaches
// the others in a copy. Only the bytes that they cover are copied: the rest of a buffer may be huge,
// or hold other data, as Node's pool does.
import { asBuffer, isBuffer } from './node-buffers.ts';
import { tagOf } from './containers.ts';

export type Bytes = ArrayBuffer | ArrayBufferView;
export const isBytes = (value: object): value is Bytes =>
  ArrayBuffer.isView(value) || tagOf(value) === 'ArrayBuffer';

/** Where a value lies in a copy of the bytes that it shares. */
export interface Placement {
  /** It fills its own buffer. */
  readonly span: ArrayBufferView<ArrayBuffer>;
  readonly offset: number;
}

const startOf = (value: Bytes) => (ArrayBuffer.isView(value) ? value.byteOffset : 0);
const bufferOf = (value: Bytes) => (ArrayBuffer.isView(value) ? value.buffer : value);
const endOf = (value: Bytes) => startOf(value) + value.byteLength;
const elementBytesOf = (value: Bytes) => (value as Partial<Uint8Array>).BYTES_PER_ELEMENT ?? 1;

export const bytesOf = (value: Bytes): Uint8Array =>
  new Uint8Array(bufferOf(value), startOf(value), value.byteLength);

/** Returns the runs of values that overlap or adjoin, each sorted by offset. */
export function overlapping(values: readonly Bytes[]): Bytes[][] {
  if (values.length < 2) return [];
  const byBuffer = new Map<ArrayBufferLike, Bytes[]>();
  for (const value of values) {
    if (value.byteLength === 0) continue;
    if (!byBuffer.has(bufferOf(value))) byBuffer.set(bufferOf(value), []);
    byBuffer.get(bufferOf(value))!.push(value);
  }
  const runs: Bytes[][] = [];
  for (const views of byBuffer.values()) {
    let end = -1;
    for (const view of views.toSorted((a, b) => startOf(a) - startOf(b))) {
      // Unrelated Buffers adjoin by chance in Node's pool.
      if (startOf(view) > end || (startOf(view) === end && isBuffer(view))) runs.push([]);
      runs.at(-1)!.push(view);
      end = Math.max(end, endOf(view));
    }
  }
  return runs.filter(({ length }) => length > 1);
}

/** Copies the bytes that `values` share. Those that share none get no placement. */
export function placementsOf(values: readonly Bytes[]): Map<object, Placement> {
  const placements = new Map<object, Placement>();
  for (const run of overlapping(values)) {
    const most = (of: (value: Bytes) => number) =>
      run.reduce((max, value) => Math.max(max, of(value)), 0);
    const [start, end] = [startOf(run[0]!), most(endOf)];
    const padding = start % most(elementBytesOf);
    const bytes = new Uint8Array(padding + end - start);
    bytes.set(new Uint8Array(bufferOf(run[0]!), start, end - start), padding);
    const span = viewOn(bytes.buffer, spanTypeOf(run), 0, bytes.length) as Placement['span'];
    for (const value of run)
      placements.set(value, { span, offset: padding + startOf(value) - start });
  }
  return placements;
}

/** Floats stay floats, so that a check with `close` can round them. */
function spanTypeOf(run: readonly Bytes[]): string {
  const type = run.map(typeOfBytes).find((each) => /^Float(?:32|64)/.test(each));
  const fits = (value: Bytes) =>
    ArrayBuffer.isView(value) ? typeOfBytes(value) === type : value.byteLength % 8 === 0;
  return type !== undefined && run.every(fits) ? type : 'Uint8Array';
}

/** The name of a typed array's built-in class, 'Buffer' or 'ArrayBuffer'. */
export const typeOfBytes = (value: Bytes): string => (isBuffer(value) ? 'Buffer' : tagOf(value));

declare const Float16Array: Uint8ArrayConstructor;
/** Node and older browsers lack that class. */
export const hasFloat16Array = typeof Float16Array !== 'undefined';

const viewClasses: Readonly<Record<string, unknown>> = {
  Int8Array,
  Uint8Array,
  Uint8ClampedArray,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
  BigInt64Array,
  BigUint64Array,
  ...(hasFloat16Array && { Float16Array }),
};

/** @throws if this platform has no such `type`, which may come from a stranger */
export function viewOn(
  buffer: ArrayBuffer,
  type: string,
  offset: number,
  byteLength: number,
): Bytes {
  if (type === 'ArrayBuffer') return buffer;
  if (type === 'Buffer') return asBuffer(new Uint8Array(buffer, offset, byteLength));
  if (!Object.hasOwn(viewClasses, type)) throw new RangeError('an unknown kind of typed array');
  const View = viewClasses[type] as Uint8ArrayConstructor;
  return new View(buffer, offset, byteLength / View.BYTES_PER_ELEMENT);
}

/** Returns a copy that fills its own buffer. */
export const copyOfBytes = (value: Bytes): Bytes =>
  viewOn(bytesOf(value).slice().buffer, typeOfBytes(value), 0, value.byteLength);
