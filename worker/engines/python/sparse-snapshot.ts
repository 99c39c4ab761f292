// A Pyodide snapshot without its blocks of zeros. A third of the memory is unused stack, which a new
// interpreter then neither copies nor keeps resident.
//
// Format: Pyodide's header, the memory's size (uint32), then each block's address (uint32) and bytes.
import { concatBytes } from '../../../web/lib/bytes/bytes.ts';

/** So large that every block of a module's static data is in the image, and is overwritten. */
const blockBytes = 2 ** 20;

/** A subset of Emscripten's module. */
export interface Heap {
  readonly HEAPU8: Uint8Array;
  growMemory(bytes: number): unknown;
}

const uint32 = (value: number) => new Uint8Array(Uint32Array.of(value).buffer);

/** Given only this, Pyodide restores everything but the memory. Its second word is its length. */
export const headerOf = (snapshot: Uint8Array): Uint8Array =>
  snapshot.subarray(0, new DataView(snapshot.buffer, snapshot.byteOffset).getUint32(4, true));

export function toSparse(snapshot: Uint8Array): Uint8Array {
  const header = headerOf(snapshot);
  const memory = snapshot.subarray(header.length);
  const parts = [header, uint32(memory.length)];
  for (let address = 0; address < memory.length; address += blockBytes) {
    const block = memory.subarray(address, address + blockBytes);
    if (block.some((byte) => byte !== 0)) parts.push(uint32(address), block);
  }
  return concatBytes(parts);
}

/** `heap` must be that of a new instance. */
export function restoreMemory(sparse: Uint8Array, heap: Heap): void {
  const image = sparse.subarray(headerOf(sparse).length);
  const view = new DataView(image.buffer, image.byteOffset);
  const bytes = view.getUint32(0, true);
  if (bytes > heap.HEAPU8.length) heap.growMemory(bytes);
  if (bytes > heap.HEAPU8.length) throw new RangeError('The memory limit is too low for Python.');
  for (let at = 4; at < image.length; at += 4 + blockBytes)
    heap.HEAPU8.set(image.subarray(at + 4, at + 4 + blockBytes), view.getUint32(at, true));
}
