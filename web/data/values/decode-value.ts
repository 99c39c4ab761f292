// Decodes values (kernel/lib/encoding/value-codec.ts), and converts those of Python to JavaScript.
import { createValueDecoder } from '../../kernel/lib/encoding/value-codec.ts';
import { toJavaScript } from './python/to-javascript.ts';

const convertPython = (data: Uint8Array) =>
  toJavaScript(decodeUnbounded(data), data.length, decodeUnbounded);

/**
 * Without limits on the length of lists, maps and arrays: for bytes that the same sandbox's code
 * has produced.
 */
export function decodeUnbounded(bytes: Uint8Array): unknown {
  // Calls nest, so each needs its own decoder.
  return createValueDecoder({ decodeNested: decodeUnbounded, convertPython, isBounded: false })(
    bytes,
  );
}

/** @throws Error when the bytes are not an encoded value */
export const decodeValue = createValueDecoder({
  decodeNested: decodeUnbounded,
  convertPython,
  isBounded: true,
});

/** Like `decodeValue`, but Python values stay encoded, so that they keep their types. */
export const decodeForPython = createValueDecoder({
  decodeNested: decodeUnbounded,
  isBounded: true,
});
