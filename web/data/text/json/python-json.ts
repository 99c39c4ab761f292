// JSON as the input of a Python job: the code gets what json.loads returns, and pages get what
// JSON.parse returns.
import { concatBytes } from '../../../kernel/lib/bytes/bytes.ts';
import { parseJson } from '../../../kernel/lib/encoding/exact-json.ts';
import { encodeValue } from '../../../kernel/lib/encoding/value-codec.ts';
import { decodeValue } from '../../values/decode-value.ts';
import {
  encodedPythonValue,
  pythonBytesOf,
} from '../../../kernel/lib/encoding/encoded-python-value.ts';

/**
 * What JavaScript may change: 2.0 and 1e3 become integers, large integers floats, and integer keys
 * move to the front.
 */
const inexact = /\.0+(?!\d)|\de|[\d.]{16}|"\d+"\s*:/i;
const [fixarray, bin32, str32] = [0x90, 0xc6, 0xdb];

/** @throws SyntaxError if `text` is not JSON */
export function parseJsonForPython(text: string): unknown {
  const value = parseJson(text);
  if (typeof value === 'string' || !inexact.test(text)) return value;
  return encodedPythonValue(
    node(
      'json',
      sized(str32, new TextEncoder().encode(text)),
      node('javascript', sized(bin32, encodeValue(value))),
    ),
  );
}

/** What a page shows of a value that may have been parsed for Python. */
export const shownValue = (value: unknown): unknown =>
  pythonBytesOf(value) === undefined ? value : decodeValue(encodeValue(value));

const node = (tag: string, ...parts: Uint8Array[]) =>
  concatBytes([Uint8Array.of(fixarray + 1 + parts.length), encodeValue(tag), ...parts]);

/** Python's MessagePack subset has only 32-bit lengths. */
function sized(type: number, data: Uint8Array): Uint8Array {
  const { length } = data;
  return concatBytes([
    Uint8Array.of(type, length >>> 24, length >>> 16, length >>> 8, length),
    data,
  ]);
}
