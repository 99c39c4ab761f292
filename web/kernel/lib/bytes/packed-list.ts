// Several byte strings packed into one: u32 count, count x u32 end offsets (relative to the
// payload), payload. All little-endian. Pages of item inputs have this form, so that a part can
// take its items out of a segment without decoding the rest.

export interface Packed {
  readonly ends: Uint32Array;
  readonly bytes: Uint8Array;
}

export function pack(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  let size = 4 + 4 * parts.length;
  for (const part of parts) size += part.length;
  const buffer = new Uint8Array(size);
  const view = new DataView(buffer.buffer);
  view.setUint32(0, parts.length, true);
  let at = 4 + 4 * parts.length;
  let end = 0;
  parts.forEach((part, i) => {
    buffer.set(part, at);
    at += part.length;
    end += part.length;
    view.setUint32(4 + 4 * i, end, true);
  });
  return buffer;
}

/** undefined if the bytes do not have this form. The payload is a view, not a copy. */
export function unpack(buffer: Uint8Array): Packed | undefined {
  if (buffer.length < 4) return undefined;
  const view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
  const count = view.getUint32(0, true);
  if (buffer.length < 4 + 4 * count) return undefined;
  const ends = new Uint32Array(count);
  let last = 0;
  for (let i = 0; i < count; i++) {
    const end = view.getUint32(4 + 4 * i, true);
    if (end < last) return undefined;
    ends[i] = last = end;
  }
  const bytes = buffer.subarray(4 + 4 * count);
  return last === bytes.length ? { ends, bytes } : undefined;
}

/**
 * Items [first, end) of a packed run, with offsets that start at 0 again. The payload is a view,
 * not a copy.
 */
export function slicePacked(packed: Packed, first: number, end: number): Packed {
  const from = first === 0 ? 0 : packed.ends[first - 1]!;
  const to = end === 0 ? 0 : packed.ends[end - 1]!;
  return {
    ends: packed.ends.slice(first, end).map((value) => value - from),
    bytes: packed.bytes.subarray(from, to),
  };
}
