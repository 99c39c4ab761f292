// Reads the code that a pool's call brings to its job (lull/_protocol/increments.py).
import * as v from 'valibot';
import { pythonBytesOf } from '../../../lib/encoding/encoded-python-value.ts';
import { decodePlain } from '../../../lib/encoding/value-codec.ts';
import { equalBytes } from '../../../lib/bytes/bytes.ts';

/** The start of `["with-code", bytes, call]`, up to the 32-bit length of those bytes. */
const prefix = Uint8Array.of(0x93, 0xa9, ...new TextEncoder().encode('with-code'), 0xc6);
/** Each increment is a declaration and sources, followed by pickles. Null is the job's own code. */
const incrementsSchema = v.array(v.nullable(v.looseTuple([v.string(), v.array(v.string())])));

/** Returns the Python texts in an encoded item, in the order in which they load. @throws Error */
export function codeOfCall(item: Uint8Array): string[] {
  const value = pythonBytesOf(decodePlain(item));
  if (value === undefined || !equalBytes(value.subarray(0, prefix.length), prefix)) return [];
  // The call itself may be large, so it is not decoded.
  const start = prefix.length + 4;
  const length = new DataView(value.buffer, value.byteOffset).getUint32(prefix.length);
  const context = decodePlain(value.subarray(start, start + length)) as unknown[];
  // Before revision 10, the context held nothing but the increments.
  const increments = context[0] instanceof Uint8Array ? decodePlain(context[0]) : context;
  return v
    .parse(incrementsSchema, increments)
    .flatMap((increment) => (increment === null ? [] : [increment[0], ...increment[1]]))
    .filter((text) => text.trim() !== '');
}
