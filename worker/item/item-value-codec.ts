// Decodes an item's input and encodes its result.
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { segmentBytesMax } from '../../web/protocol/limits.ts';
import { describeOversize } from '../../web/protocol/jobs/item-size.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import type { SandboxSpan } from '../../web/protocol/sandbox/sandbox-types.ts';
import { describeThrown, ResultError } from './describe-error.ts';

// Captured before untrusted code can replace it.
const text = new TextDecoder();
const decodeText = text.decode.bind(text);

/** `task.index`, from which the item's random numbers and clock derive. */
export const taskIndexOf = (
  { first, indices }: Pick<SandboxSpan, 'first' | 'indices'>,
  index: number,
): number => indices?.[index - first] ?? index;

export function inputOf(
  { first, offset, inputs }: Pick<SandboxSpan, 'first' | 'offset' | 'inputs'>,
  index: number,
  decode = decodeValue,
): unknown {
  if (inputs.kind === 'range') return index + offset;
  const position = index - first;
  const from = position === 0 ? 0 : inputs.ends[position - 1]!;
  const to = inputs.ends[position]!;
  if (inputs.encoding === 'text') return decodeText(inputs.bytes.subarray(from, to));
  // Copied, so that the code cannot reach the next item through this one. A large item is alone.
  const bytes =
    to - from > segmentBytesMax && inputs.ends.length === 1
      ? inputs.bytes
      : inputs.bytes.slice(from, to);
  return inputs.encoding === 'bytes' ? bytes : decode(bytes);
}

/**
 * Also encodes checkpoint state.
 * @throws ResultError if the value is too large or cannot be encoded
 */
export function encodeResult(
  value: unknown,
  bytesMax: number,
  what: 'result' | 'state' = 'result',
  encode = encodeValue,
): Uint8Array<ArrayBuffer> {
  // Checked before encoding, because copying a huge value would crash the Worker.
  const size =
    typeof value === 'string'
      ? value.length
      : ArrayBuffer.isView(value) || value instanceof ArrayBuffer
        ? value.byteLength
        : 0;
  if (size > bytesMax) throw tooLarge(what, size, bytesMax);
  let bytes: Uint8Array<ArrayBuffer>;
  try {
    bytes = encode(value);
  } catch (thrown) {
    throw new ResultError(`The ${what} cannot be sent: ${describeThrown(thrown, 0, '').message}.`);
  }
  if (bytes.length > bytesMax) throw tooLarge(what, bytes.length, bytesMax);
  return bytes;
}

const tooLarge = (what: 'result' | 'state', bytes: number, bytesMax: number) =>
  new ResultError(
    what === 'result'
      ? `The result is too large: ${describeOversize(bytes, bytesMax)}.`
      : `The state is too large: ${mebibytes(bytes)} MiB, but the limit for one item is ${mebibytes(bytesMax)} MiB.`,
  );
const mebibytes = (bytes: number) => (bytes / 2 ** 20).toFixed(1);
