/** The bytes of a buffer or of any view of one; undefined for anything else. */
export const bytesIn = (data: unknown): Uint8Array | undefined =>
  ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : data instanceof ArrayBuffer
      ? new Uint8Array(data)
      : undefined;

/** Whether this is a numeric typed array, as opposed to raw bytes. */
export const isNumericArray = (
  value: unknown,
): value is ArrayBufferView & Iterable<number | bigint> =>
  ArrayBuffer.isView(value) &&
  !(value instanceof Uint8Array || value instanceof Uint8ClampedArray || value instanceof DataView);
