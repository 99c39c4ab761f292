// Decodes values (web/lib/encoding/value-codec.ts), and converts those of Python to JavaScript.
import { createValueDecoder } from '../../lib/encoding/value-codec.ts';
import { conversionBudget, toJavaScript, type ConversionBudget } from './python/to-javascript.ts';

/** The Python values within share `budget`, or many small ones could each expand to the limit. */
function decodeWithin(bytes: Uint8Array, budget?: ConversionBudget): unknown {
  const decodeNested = (data: Uint8Array) => decodeWithin(data, budget);
  const convertPython = (data: Uint8Array) =>
    toJavaScript(decodeNested(data), budget ?? conversionBudget(data.length), decodeNested);
  // Calls nest, so each needs its own decoder.
  const options = { decodeNested, convertPython, isBounded: false, acceptsGraphs: false };
  return createValueDecoder(options)(bytes);
}

/**
 * Decodes a tree without limits on the length of lists, maps and arrays: for bytes that the same
 * sandbox's code has produced.
 */
export const decodeUnbounded = (bytes: Uint8Array): unknown => decodeWithin(bytes);

function boundedDecoder(convertsPython: boolean): (bytes: Uint8Array) => unknown {
  let budget: ConversionBudget;
  const decodeNested = (data: Uint8Array) => decodeWithin(data, budget);
  const convertPython = (data: Uint8Array) =>
    toJavaScript(decodeNested(data), budget, decodeNested);
  const decode = createValueDecoder({
    decodeNested,
    ...(convertsPython && { convertPython }),
    isBounded: true,
    acceptsGraphs: true,
  });
  return (bytes) => {
    budget = conversionBudget(bytes.length);
    return decode(bytes);
  };
}

/** @throws Error when the bytes are not an encoded value */
export const decodeValue = boundedDecoder(true);

/** Like `decodeValue`, but Python values stay encoded, so that they keep their types. */
export const decodeForPython = boundedDecoder(false);
