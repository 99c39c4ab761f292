// The only place that encodes and decodes MessagePack for signed data and for the wire: maps with
// string keys, no extensions.
import { Encoder } from '@msgpack/msgpack';
import { FrugalDecoder } from './frugal-decoder.ts';

const encoding = { ignoreUndefined: true, maxDepth: 32 };
const encoder = new Encoder(encoding);
const decoder = new FrugalDecoder({
  maxStrLength: 8 * 1024 * 1024,
  maxBinLength: 64 * 1024 * 1024,
  maxArrayLength: 1_048_576,
  maxMapLength: 65_536,
  maxExtLength: 0,
});

/** Returns new bytes. Equal values whose keys were set in the same order give equal bytes. */
export function encodeWire(value: unknown): Uint8Array<ArrayBuffer> {
  return encoder.encode(value) as Uint8Array<ArrayBuffer>;
}

/**
 * For values of several megabytes: the shared encoder would retain its grown buffer for the
 * lifetime of the page.
 */
export const encodeLarge = (value: unknown): Uint8Array =>
  new Encoder(encoding).encodeSharedRef(value);

/** Like encodeWire but without a copy: the bytes are valid only until the next encode. */
export function encodeWireShared(value: unknown): Uint8Array {
  return encoder.encodeSharedRef(value);
}

/**
 * Decodes untrusted bytes; validate the result against a schema. Undefined if they are not
 * MessagePack. Byte strings are copies.
 */
export function decodeWire(bytes: Uint8Array): unknown {
  try {
    return ownBytes(decoder.decode(bytes), 0);
  } catch {
    return undefined;
  }
}

/**
 * The decoder returns views into the message's memory. They are copied, so that a retained value
 * does not keep the whole message alive.
 */
function ownBytes(value: unknown, depth: number): unknown {
  if (depth > 32) throw new RangeError('nested too deeply');
  if (value instanceof Uint8Array) return value.slice();
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) value[i] = ownBytes(value[i], depth + 1);
    return value;
  }
  if (typeof value === 'object' && value !== null) {
    const record = value as Record<string, unknown>;
    for (const key in record) record[key] = ownBytes(record[key], depth + 1);
  }
  return value;
}
