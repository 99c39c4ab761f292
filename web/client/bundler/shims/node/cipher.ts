// Implements the objects that `createCipheriv` and `createDecipheriv` of `node:crypto` return.
import { Transform } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { ecb, gcm } from '@noble/ciphers/aes.js';
import { bytesOf, type Data } from './bytes.ts';
import { modes } from './cipher-modes.ts';
import { nodeError } from './errors.ts';

const invalid = (Type: typeof Error, code: string, what: string) =>
  nodeError(Type, `ERR_CRYPTO_INVALID_${code}`, `Invalid ${what}`);

export class Cipher extends Transform {
  readonly #mode: string;
  readonly #key: Buffer;
  readonly #nonce: Buffer;
  readonly #hasBlocks: boolean;
  /** The additional data and the plaintext, from which GCM's tag is computed at the end. */
  readonly #authenticated = { data: [] as Uint8Array[], plain: [] as Uint8Array[] };
  #iv: Buffer;
  /** The input since the last whole block. */
  #rest = Buffer.alloc(0);
  #pads = true;
  #isDone = false;
  #tag: Buffer | undefined;
  #decoder: StringDecoder | undefined;

  constructor(
    private readonly way: 'encrypt' | 'decrypt',
    name: string,
    key: Data,
    iv: Data | null,
    private readonly options?: { authTagLength?: number },
  ) {
    super({
      transform: (chunk: Buffer, _, done) => done(null, this.update(chunk)),
      flush: (done) => {
        try {
          this.push(this.final());
        } catch (error) {
          return done(error as Error);
        }
        return done();
      },
    });
    const [, bits, mode = 'cbc'] = /^aes-?(128|192|256)(?:-(\w+))?$/.exec(name.toLowerCase()) ?? [];
    if (bits === undefined || !Object.hasOwn(modes, mode))
      throw new Error(`Jobs cannot use the cipher ${name} of node:crypto. Use @noble/ciphers.`);
    [this.#mode, this.#hasBlocks] = [mode, mode === 'ecb' || mode === 'cbc'];
    this.#key = Buffer.from(bytesOf(key));
    this.#iv = this.#nonce = Buffer.from(bytesOf(iv === null ? '' : iv));
    if (mode === 'gcm' ? this.#iv.length === 0 : this.#iv.length !== (mode === 'ecb' ? 0 : 16))
      throw invalid(TypeError, 'IV', 'initialization vector');
    if (this.#key.length * 8 !== Number(bits)) throw invalid(RangeError, 'KEYLEN', 'key length');
    if (mode !== 'gcm') return;
    // Encrypting a block of zeros yields the encrypted first counter.
    const first = gcm(this.#key, this.#nonce).encrypt(new Uint8Array(16)).subarray(0, 16);
    this.#iv = Buffer.from(ecb(this.#key, { disablePadding: true }).decrypt(first));
  }

  update(data: Data, from?: BufferEncoding, to?: BufferEncoding | 'buffer'): Buffer | string {
    if (this.#isDone) throw new Error('Trying to add data in unsupported state');
    const [shown, input] = [this.#rest.length, Buffer.concat([this.#rest, bytesOf(data, from)])];
    // The last block may hold the padding.
    const held =
      this.#hasBlocks && this.#pads && this.way === 'decrypt' && input.length > 0 ? 1 : 0;
    const end = input.length - held - ((input.length - held) % 16);
    this.#rest = input.subarray(end);
    const output = this.#hasBlocks
      ? this.#run(input.subarray(0, end))
      : this.#run(input).subarray(shown);
    if (this.#mode === 'gcm')
      this.#authenticated.plain.push(
        this.way === 'encrypt' ? input.subarray(shown) : Buffer.from(output),
      );
    return this.#textOf(output, to, 'write');
  }

  final(to?: BufferEncoding | 'buffer'): Buffer | string {
    if (this.#isDone) throw invalid(Error, 'STATE', 'state');
    this.#isDone = true;
    if (this.#mode === 'gcm') this.#authenticate();
    return this.#textOf(this.#hasBlocks ? this.#lastBlock() : Buffer.alloc(0), to, 'end');
  }

  setAutoPadding(pads = true): this {
    this.#pads = pads;
    return this;
  }
  setAAD(data: Data, options?: { encoding?: BufferEncoding }): this {
    this.#authenticated.data.push(Buffer.from(bytesOf(data, options?.encoding)));
    return this;
  }
  setAuthTag(tag: Data, encoding?: BufferEncoding): this {
    this.#tag = Buffer.from(bytesOf(tag, encoding));
    const { length } = this.#tag;
    if (
      ![4, 8, 12, 13, 14, 15, 16].includes(length) ||
      length !== (this.options?.authTagLength ?? length)
    )
      throw invalid(TypeError, 'AUTH_TAG', `authentication tag length: ${length}`);
    return this;
  }
  getAuthTag(): Buffer {
    if (this.#tag === undefined) throw invalid(Error, 'STATE', 'state for operation getAuthTag');
    return this.#tag;
  }

  #run(input: Buffer): Buffer {
    const [output, iv] = modes[this.#mode]!(this.#key, this.#iv, input, this.way);
    this.#iv = Buffer.from(iv);
    return bytesOf(output);
  }

  #lastBlock(): Buffer {
    const [rest, missing] = [this.#rest, 16 - this.#rest.length];
    if (this.#pads && this.way === 'encrypt')
      return this.#run(Buffer.concat([rest, Buffer.alloc(missing, missing)]));
    if (rest.length !== (this.#pads ? 16 : 0))
      throw nodeError(Error, 'ERR_OSSL_WRONG_FINAL_BLOCK_LENGTH', 'wrong final block length');
    const block = this.#run(rest);
    if (!this.#pads) return block;
    const count = block[15]!;
    if (count < 1 || count > 16 || block.subarray(-count).some((byte) => byte !== count))
      throw nodeError(Error, 'ERR_OSSL_BAD_DECRYPT', 'bad decrypt');
    return block.subarray(0, -count);
  }

  #authenticate(): void {
    const { data, plain } = this.#authenticated;
    const tag = Buffer.from(
      gcm(this.#key, this.#nonce, Buffer.concat(data)).encrypt(Buffer.concat(plain)).subarray(-16),
    );
    if (this.way === 'encrypt') this.#tag = tag.subarray(0, this.options?.authTagLength);
    else if (!this.#tag?.equals(tag.subarray(0, this.#tag.length)))
      throw new Error('Unsupported state or unable to authenticate data');
  }

  #textOf(bytes: Buffer, to: BufferEncoding | 'buffer' | undefined, method: 'write' | 'end') {
    return !to || to === 'buffer'
      ? bytes
      : (this.#decoder ??= new StringDecoder(to))[method](bytes);
  }
}
