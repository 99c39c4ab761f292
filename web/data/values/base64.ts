// Converts bytes to base64 and back.

/** Only in Node, where it is a hundred times faster. */
const { Buffer } = globalThis as {
  readonly Buffer?: {
    from(
      buffer: ArrayBufferLike,
      offset: number,
      length: number,
    ): { toString(encoding: 'base64'): string };
  };
};

export function base64Of(data: Uint8Array): string {
  if (Buffer !== undefined)
    return Buffer.from(data.buffer, data.byteOffset, data.length).toString('base64');
  let text = '';
  for (let at = 0; at < data.length; at += 8_190)
    text += String.fromCharCode(...data.subarray(at, at + 8_190));
  return btoa(text);
}

/** @throws Error if the text is not base64 */
export function bytesOfBase64(base64: string): Uint8Array<ArrayBuffer> {
  // `Uint8Array.from` would first make a list of all the characters.
  const text = atob(base64);
  return new Uint8Array(text.length).map((_, at) => text.charCodeAt(at));
}
