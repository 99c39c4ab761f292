// A value in the encoding of web/python/lull/_values, on its way from one Python to another. It is
// a plain object, so that it survives structured clone, the gateway's JSON, and the boundary
// between separately bundled scripts.

export const pythonExtension = 8;

export interface EncodedPythonValue {
  readonly 'lull:python': Uint8Array;
}

export const encodedPythonValue = (bytes: Uint8Array): EncodedPythonValue => ({
  'lull:python': bytes,
});

/** Undefined for any other value. */
export function pythonBytesOf(value: unknown): Uint8Array | undefined {
  const bytes = (value as Partial<EncodedPythonValue> | null | undefined)?.['lull:python'];
  return bytes instanceof Uint8Array ? bytes : undefined;
}
