// JSON as the input of a Python job: the code gets what json.loads returns, and pages get what
// JSON.parse returns.
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import { parseJson } from '../../../lib/encoding/exact-json.ts';
import { FrugalDecoder } from '../../../lib/encoding/frugal-decoder.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { decodeValue } from '../../values/decode-value.ts';
import { encodedPythonValue, pythonBytesOf } from '../../../lib/encoding/encoded-python-value.ts';

/**
 * What JavaScript may change: 2.0 and 1e3 become integers, large integers floats, and integer keys
 * move to the front.
 */
const inexact = /\.0+(?!\d)|\de|[\d.]{16}|"\d+"\s*:/i;
const [fixarray, array32, bin32, str32] = [0x90, 0xdd, 0xc6, 0xdb];

/** @throws SyntaxError if `text` is not JSON */
export function parseJsonForPython(text: string): unknown {
  const value = parseJson(text);
  if (typeof value === 'string' || !inexact.test(text)) return value;
  return encodedPythonValue(jsonNode(text, value));
}

export const jsonNode = (text: string, value = parseJson(text)): Uint8Array =>
  node('json', [
    sized(str32, new TextEncoder().encode(text)),
    node('javascript', [sized(bin32, encodeValue(value))]),
  ]);

/** What a page shows of a value that may have been parsed for Python. */
export const shownValue = (value: unknown): unknown =>
  pythonBytesOf(value) === undefined ? value : decodeValue(encodeValue(value));

export function node(tag: string | number, parts: readonly Uint8Array[]): Uint8Array {
  const [length, body] = [1 + parts.length, concatBytes([encodeValue(tag), ...parts])];
  return length < 16
    ? concatBytes([Uint8Array.of(fixarray + length), body])
    : sized(array32, body, length);
}

/** A node's tag and parts, still encoded; undefined for a scalar. */
export function partsOf(tree: Uint8Array): Uint8Array[] | undefined {
  if (tree[0] !== array32 && (tree[0]! & 0xf0) !== fixarray) return undefined;
  const [body, decoder] = [tree.subarray(tree[0] === array32 ? 5 : 1), new FrugalDecoder({})];
  const ends = Array.from(decoder.decodeMulti(body), () => decoder.pos);
  return ends.map((end, at) => body.subarray(ends[at - 1] ?? 0, end));
}

/** Python's MessagePack subset has only 32-bit lengths. */
function sized(type: number, data: Uint8Array, length = data.length): Uint8Array {
  return concatBytes([
    Uint8Array.of(type, length >>> 24, length >>> 16, length >>> 8, length),
    data,
  ]);
}
