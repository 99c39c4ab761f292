// `node:crypto`: hashes, key derivation, AES and random values.
import { Transform } from 'node:stream';
import { hmac } from '@noble/hashes/hmac.js';
import { md5, ripemd160, sha1 } from '@noble/hashes/legacy.js';
import { pbkdf2 } from '@noble/hashes/pbkdf2.js';
import { scrypt } from '@noble/hashes/scrypt.js';
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js';
import { sha3_256, sha3_512 } from '@noble/hashes/sha3.js';
import type { CHash } from '@noble/hashes/utils.js';
import aes from 'browserify-aes';
import { unavailable } from './unavailable.ts';

type Data = string | ArrayBufferView;

const hashes = new Map<string, CHash>(
  Object.entries({
    md5,
    ripemd160,
    sha1,
    sha224,
    sha256,
    sha384,
    sha512,
    'sha3-256': sha3_256,
    'sha3-512': sha3_512,
  }),
);

function hashNamed(name: string): CHash {
  const hash = hashes.get(name.toLowerCase().replace('sha-', 'sha'));
  if (hash === undefined)
    throw new Error(`Jobs cannot use the hash ${name} of node:crypto. Use @noble/hashes.`);
  return hash;
}

function bytesOf(data: Data, encoding?: BufferEncoding): Uint8Array {
  if (typeof data === 'string') return Buffer.from(data, encoding);
  if (!ArrayBuffer.isView(data)) throw new TypeError('The data must be a string or bytes.');
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
}

interface HashState {
  update(bytes: Uint8Array): unknown;
  digest(): Uint8Array;
  clone(): HashState;
}

class Hash extends Transform {
  constructor(private readonly state: HashState) {
    super({
      transform: (chunk: Buffer, _, done) => done(void state.update(chunk)),
      flush: (done) => done(null, state.clone().digest()),
    });
  }

  update(data: Data, encoding?: BufferEncoding): this {
    this.state.update(bytesOf(data, encoding));
    return this;
  }
  digest(encoding?: BufferEncoding | 'buffer'): string | Buffer {
    const digest = Buffer.from(this.state.digest());
    return encoding === undefined || encoding === 'buffer' ? digest : digest.toString(encoding);
  }
  copy(): Hash {
    return new Hash(this.state.clone());
  }
}

const createHash = (name: string) => new Hash(hashNamed(name).create());

function randomFillSync<Bytes extends Uint8Array<ArrayBuffer>>(
  bytes: Bytes,
  from = 0,
  size?: number,
): Bytes {
  const end = size === undefined ? bytes.length : from + size;
  // The limit of one call.
  const step = 65_536;
  for (let at = from; at < end; at += step)
    crypto.getRandomValues(bytes.subarray(at, Math.min(end, at + step)));
  return bytes;
}

/** The form of `compute` that takes a callback after its arguments. */
const withCallback =
  (compute: (...args: never[]) => Buffer) =>
  (...args: unknown[]) => {
    const done = args.pop() as (error: null, bytes: Buffer) => void;
    const bytes = compute(...(args as never[]));
    queueMicrotask(() => done(null, bytes));
  };

const randomBytes = (size: number) => randomFillSync(Buffer.alloc(size));

const pbkdf2Sync = (password: Data, salt: Data, c: number, dkLen: number, hash: string) =>
  Buffer.from(pbkdf2(hashNamed(hash), bytesOf(password), bytesOf(salt), { c, dkLen }));

function scryptSync(
  password: Data,
  salt: Data,
  dkLen: number,
  options: Readonly<Record<string, number>> = {},
) {
  const { cost = 16_384, blockSize = 8, parallelization = 1 } = options;
  const { N = cost, r = blockSize, p = parallelization } = options;
  return Buffer.from(scrypt(bytesOf(password), bytesOf(salt), { N, r, p, dkLen }));
}

export default {
  createHash,
  createHmac: (name: string, key: Data) => new Hash(hmac.create(hashNamed(name), bytesOf(key))),
  hash: (name: string, data: Data, encoding: BufferEncoding = 'hex') =>
    createHash(name).update(data).digest(encoding),
  getHashes: () => [...hashes.keys()],
  pbkdf2Sync,
  pbkdf2: withCallback(pbkdf2Sync),
  scryptSync,
  scrypt: withCallback(scryptSync),
  createCipheriv: aes.createCipheriv,
  createDecipheriv: aes.createDecipheriv,
  randomBytes: (size: number, done?: unknown) =>
    done === undefined ? randomBytes(size) : withCallback(randomBytes)(size, done),
  randomFillSync,
  randomUUID: () => crypto.randomUUID(),
  getRandomValues: (bytes: Uint8Array<ArrayBuffer>) => crypto.getRandomValues(bytes),
  webcrypto: crypto,
  timingSafeEqual: (a: Data, b: Data) => Buffer.from(bytesOf(a)).equals(Buffer.from(bytesOf(b))),
  ...unavailable(
    'crypto',
    'sign verify createSign createVerify createPublicKey createPrivateKey generateKeyPair generateKeyPairSync publicEncrypt privateDecrypt createECDH',
    'Use a package for public keys, such as @noble/curves.',
  ),
};
