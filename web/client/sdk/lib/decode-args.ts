import { decodeValue } from '../../../data/values/decode-value.ts';

/** A manifest is untrusted, and invalid `args` must not break a list of jobs or apps. */
export function decodeArgs(encoded: Uint8Array | undefined): unknown {
  try {
    return encoded && decodeValue(encoded);
  } catch {
    return undefined;
  }
}
