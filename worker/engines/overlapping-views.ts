// Finds the typed arrays of a state that overlap, so that a write through one still reaches the
// others after a restore.

export type Bytes = ArrayBuffer | ArrayBufferView;
export const isBytes = (value: object): value is Bytes =>
  ArrayBuffer.isView(value) || value instanceof ArrayBuffer;

/** Where a value lies in a copy of the bytes that it shares. */
export interface Placement {
  readonly span: Uint8Array;
  readonly offset: number;
}

const alignment = 8;
const startOf = (value: Bytes) => (ArrayBuffer.isView(value) ? value.byteOffset : 0);
const bufferOf = (value: Bytes) => (ArrayBuffer.isView(value) ? value.buffer : value);
const endOf = (value: Bytes) => startOf(value) + value.byteLength;

/**
 * Each run is sorted by offset. Views that only lie side by side are left out: decoded values do,
 * in a buffer that holds much else.
 */
export function overlapping(values: readonly Bytes[]): Bytes[][] {
  const byBuffer = new Map<ArrayBufferLike, Bytes[]>();
  for (const value of values) {
    if (value.byteLength === 0) continue;
    if (!byBuffer.has(bufferOf(value))) byBuffer.set(bufferOf(value), []);
    byBuffer.get(bufferOf(value))!.push(value);
  }
  const runs: Bytes[][] = [];
  for (const views of byBuffer.values()) {
    let end = 0;
    for (const view of views.toSorted((a, b) => startOf(a) - startOf(b))) {
      if (startOf(view) >= end) runs.push([]);
      runs.at(-1)!.push(view);
      end = Math.max(end, endOf(view));
    }
  }
  return runs.filter(({ length }) => length > 1);
}

export function placementsOf(runs: readonly (readonly Bytes[])[]): Map<object, Placement> {
  const placements = new Map<object, Placement>();
  for (const run of runs) {
    const [start, end] = [
      startOf(run[0]!),
      run.reduce((most, value) => Math.max(most, endOf(value)), 0),
    ];
    const padding = start % alignment;
    const span = new Uint8Array(padding + end - start);
    span.set(new Uint8Array(bufferOf(run[0]!), start, end - start), padding);
    for (const value of run)
      placements.set(value, { span, offset: padding + startOf(value) - start });
  }
  return placements;
}

/** `type`: the name of a typed array's class, 'DataView' or 'ArrayBuffer'. */
export function viewOn(
  buffer: ArrayBuffer,
  type: string,
  offset: number,
  byteLength: number,
): Bytes {
  if (type === 'ArrayBuffer') return buffer;
  const View = Reflect.get(globalThis, type) as Uint8ArrayConstructor;
  return new View(
    buffer,
    offset,
    type === 'DataView' ? byteLength : byteLength / View.BYTES_PER_ELEMENT,
  );
}
