// A value in a store's database: V8's serialisation, and then a CRC-32 of the key and those bytes,
// because LMDB has no checksums. Earlier releases wrote no CRC, and ignore it.
import { DefaultDeserializer, deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import { StoreError } from './store-status.ts';

const checksumBytes = 4;

function checksumOf(key: Buffer, body: Buffer): Buffer {
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32LE(crc32(body, crc32(key)));
  return checksum;
}

export function encodeStoredValue(key: Buffer, value: unknown): Buffer {
  const body = serialize(value);
  return Buffer.concat([body, checksumOf(key, body)]);
}

/** @throws StoreError 'damaged', or V8's error */
export function decodeStoredValue(key: Buffer, bytes: Buffer): unknown {
  const body = bytes.subarray(0, -checksumBytes);
  if (checksumOf(key, body).equals(bytes.subarray(-checksumBytes))) return deserialize(body);
  const reader = new DefaultDeserializer(bytes);
  reader.readHeader();
  const value: unknown = reader.readValue();
  try {
    reader.readRawBytes(1);
  } catch {
    // Nothing follows the value, so it never had a checksum.
    return value;
  }
  throw new StoreError('damaged', 'a value does not match its checksum');
}
