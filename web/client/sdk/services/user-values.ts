// The values of requests and replies. They are encoded at once, even within one tab, so that a
// service behaves the same wherever its caller is, and a queued value cannot change.
import { decodeUnconverted, encodeWithFiles } from '../../../lib/encoding/value-codec.ts';
import { userValueBytesMax } from '../../../protocol/limits.ts';
import { cannotSend, LullError, messageOf } from '../errors.ts';

/** Encodes a value, which errors call `subject`. @throws LullError 'too-large', 'bad-input' */
export async function encodeUserValue(value: unknown, subject: string): Promise<Uint8Array> {
  try {
    const bytes = await encodeWithFiles(value, userValueBytesMax);
    if (bytes.length <= userValueBytesMax) return bytes;
  } catch (error) {
    if (!(error instanceof RangeError)) throw cannotSend(subject, error);
  }
  throw new LullError('too-large', `${subject} exceeds ${userValueBytesMax} bytes when encoded.`);
}

/** Decodes a value, which errors call `subject`. @throws LullError 'malformed' */
export function decodeUserValue(bytes: Uint8Array, subject: string): unknown {
  try {
    return decodeUnconverted(bytes);
  } catch (error) {
    throw new LullError('malformed', `${subject} cannot be decoded: ${messageOf(error)}`);
  }
}
