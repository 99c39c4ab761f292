// `node:crypto`: hashes, key derivation, AES and random values.
import { Transform } from 'node:stream';
import { hmac } from '@noble/hashes/hmac.js';
import { md5, ripemd160, sha1 } from '@noble/hashes/legacy.js';
import { pbkdf2 } from '@noble/hashes/pbkdf2.js';
import { scrypt } from '@noble/hashes/scrypt.js';
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js';
import { sha3_256, sha3_512 } from '@noble/hashes/sha3.js';
import type { CHash } from '@noble/hashes/utils.js';
import { defer } from './callbacks.ts';
import { bytesOf, type Data } from './bytes.ts';
import { Cipher } from './cipher.ts';
import { checkInteger, nodeError, wrongType } from './errors.ts';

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

interface HashState {
  update(bytes: Uint8Array): unknown;
  digest(): Uint8Array;
  clone(): HashState;
}

class Hash extends Transform {
  #isDone = false;

  constructor(private readonly state: HashState) {
    super({
      transform: (chunk: Buffer, _, done) => done(void state.update(chunk)),
      flush: (done) => done(null, state.clone().digest()),
    });
  }

  update(data: Data, encoding?: BufferEncoding): this {
    this.#open().update(bytesOf(data, encoding));
    return this;
  }
  digest(encoding?: string): string | Buffer {
    const digest = Buffer.from(this.#open().digest());
    this.#isDone = true;
    return Buffer.isEncoding(encoding!) ? digest.toString(encoding) : digest;
  }
  copy(): Hash {
    return new Hash(this.#open().clone());
  }
  #open(): HashState {
    if (this.#isDone) throw nodeError(Error, 'ERR_CRYPTO_HASH_FINALIZED', 'Digest already called');
    return this.state;
  }
}

const createHash = (name: string) => new Hash(hashNamed(name).create());

function randomFillSync<Target extends Data>(target: Target, offset = 0, size?: number): Target {
  const [all, unit] = [
    bytesOf(target),
    Number(Reflect.get(Object(target), 'BYTES_PER_ELEMENT') ?? 1),
  ];
  const from = checkInteger('offset', offset * unit, 0, all.length);
  const end =
    size === undefined ? all.length : checkInteger('size', from + size * unit, from, all.length);
  // The limit of one call.
  const step = 65_536;
  for (let at = from; at < end; at += step)
    crypto.getRandomValues(all.subarray(at, Math.min(end, at + step)) as Uint8Array<ArrayBuffer>);
  return target;
}

function randomInt(...bounds: number[]): number {
  const [min, max] = bounds[1] === undefined ? [0, bounds[0]] : bounds;
  checkInteger('min', min, Number.MIN_SAFE_INTEGER);
  const range = checkInteger('max', max, min! + 1, min! + 2 ** 48 - 1) - min!;
  // Values in the last, incomplete round would favour the smallest results.
  for (;;) {
    const value = randomBytes(6).readUIntBE(0, 6);
    if (value < 2 ** 48 - (2 ** 48 % range)) return min! + (value % range);
  }
}

/** The form of `compute` that takes a callback after its arguments. */
const withCallback =
  (compute: (...args: never[]) => unknown, isOptional = false) =>
  (...args: unknown[]) => {
    const done = args.at(-1) as (error: null, result: unknown) => void;
    if (typeof done !== 'function' && isOptional) return compute(...(args as never[]));
    if (typeof done !== 'function') throw wrongType('callback', 'of type function');
    const result = compute(...(args.slice(0, -1) as never[]));
    return defer(done, null, result);
  };

type CipherArguments = [name: string, key: Data, iv: Data | null];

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
  hash: (name: string, data: Data, output: string | { outputEncoding?: string } = 'hex') =>
    createHash(name)
      .update(data)
      .digest(typeof output === 'string' ? output : (output.outputEncoding ?? 'hex')),
  getHashes: () => [...hashes.keys()],
  pbkdf2Sync,
  pbkdf2: withCallback(pbkdf2Sync),
  scryptSync,
  scrypt: withCallback(scryptSync),
  createCipheriv: (...args: CipherArguments) => new Cipher('encrypt', ...args),
  createDecipheriv: (...args: CipherArguments) => new Cipher('decrypt', ...args),
  randomBytes: withCallback(randomBytes, true),
  randomInt: withCallback(randomInt, true),
  randomFill: withCallback(randomFillSync),
  randomFillSync,
  randomUUID: () => crypto.randomUUID(),
  getRandomValues: (bytes: Uint8Array<ArrayBuffer>) => crypto.getRandomValues(bytes),
  webcrypto: crypto,
  timingSafeEqual(a: Data, b: Data): boolean {
    if (bytesOf(a).length === bytesOf(b).length) return bytesOf(a).equals(bytesOf(b));
    const message = 'Input buffers must have the same byte length';
    throw nodeError(RangeError, 'ERR_CRYPTO_TIMING_SAFE_EQUAL_LENGTH', message);
  },
};
