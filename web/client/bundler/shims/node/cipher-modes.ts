// Implements AES's modes so that they continue from one piece of a message to the next. The cipher
// library takes only whole messages.
import { cbc, cfb, ctr, ecb } from '@noble/ciphers/aes.js';

/** A mode returns the output, and the `iv` for what follows the input's last whole block. */
export type Mode = (
  key: Uint8Array,
  iv: Buffer,
  input: Buffer,
  way: 'encrypt' | 'decrypt',
) => [output: Uint8Array, iv: Uint8Array];

const unpadded = { disablePadding: true };
const wholeBytes = (bytes: Uint8Array) => bytes.length - (bytes.length % 16);
const lastBlock = (bytes: Uint8Array, iv: Uint8Array, end = wholeBytes(bytes)) =>
  end === 0 ? iv : bytes.subarray(end - 16, end);
const numberOf = (block: Buffer) => BigInt(`0x${block.toString('hex')}`);
const blockOf = (value: bigint) =>
  Buffer.from(BigInt.asUintN(128, value).toString(16).padStart(32, '0'), 'hex');

const chained =
  (cipher: typeof cfb): Mode =>
  (key, iv, input, way) => {
    const output = Reflect.apply(cipher, undefined, [
      key,
      iv,
      ...(cipher === cbc ? [unpadded] : []),
    ])[way](input) as Uint8Array;
    return [output, lastBlock(way === 'encrypt' ? output : input, iv)];
  };

/** Returns the CFB mode whose feedback is less than a block. */
const shifting =
  (bits: 1 | 8): Mode =>
  (key, iv, input, way) => {
    const output = new Uint8Array(input.length);
    let [register, next] = [iv, iv];
    for (const [at, byte] of input.entries()) {
      for (let shift = 8 - bits; shift >= 0; shift -= bits) {
        const given = (byte >> shift) % 2 ** bits;
        const made = given ^ (ecb(key, unpadded).encrypt(register)[0]! >> (8 - bits));
        output[at]! |= made << shift;
        register = blockOf(
          (numberOf(register) << BigInt(bits)) | BigInt(way === 'encrypt' ? made : given),
        );
      }
      if (at % 16 === 15) next = register;
    }
    return [output, next];
  };

export const modes: Readonly<Record<string, Mode>> = {
  ecb: (key, iv, input, way) => [ecb(key, unpadded)[way](input), iv],
  cbc: chained(cbc),
  cfb: chained(cfb),
  cfb1: shifting(1),
  cfb8: shifting(8),
  ctr: (key, iv, input) => [
    ctr(key, iv).encrypt(input),
    blockOf(numberOf(iv) + BigInt(input.length >> 4)),
  ],
  ofb(key, iv, input) {
    const stream = cbc(key, iv, unpadded).encrypt(new Uint8Array(wholeBytes(input) + 16));
    return [
      stream.subarray(0, input.length).map((byte, at) => byte ^ input[at]!),
      lastBlock(stream, iv, wholeBytes(input)),
    ];
  },
  // GCM increments only the last 32 bits of its counter.
  gcm(key, iv, input) {
    const [prefix, count] = [iv.subarray(0, 12), iv.readUInt32BE(12)];
    const counter = (value: number) => Buffer.concat([prefix, blockOf(BigInt(value)).subarray(12)]);
    const wrap = 16 * (2 ** 32 - count);
    const parts = [
      ctr(key, iv).encrypt(input.subarray(0, wrap)),
      ctr(key, counter(0)).encrypt(input.subarray(wrap)),
    ];
    return [Buffer.concat(parts), counter(count + (input.length >> 4))];
  },
};
