// The frames sent over an authenticated link. Control frames are encoded by the link's binding;
// chunks of buffers have their own format.
import * as v from 'valibot';
import {
  buffersPerMessageMax,
  callTimeoutMsMax,
  groupPeersMax,
  bodyBytesMax,
  inlineBytesMax,
} from '../limits.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { FaultCode } from '../../lib/outcome.ts';
import type { PeerId } from '../../lib/ids.ts';
import { verbs } from './message.ts';
import { byeSchema } from './hello.ts';
import {
  amount,
  bytes,
  identityIdSchema,
  listOf,
  natural,
  peerIdSchema,
  positive,
  text,
} from '../schemas.ts';
import { uriCharsMax } from './uri.ts';

const faultCodes = [
  'unknown-uri',
  'refused',
  'malformed',
  'too-large',
  'too-late',
  'overloaded',
  'unreachable',
  'not-found',
  'conflict',
  'storage',
  'not-built',
  'internal',
] as const satisfies readonly FaultCode[];

/**
 * The lengths of the buffers that a frame refers to, in order of their index, and either their
 * bytes or the transfer that brings them. Absent if there are no buffers.
 */
const attached = {
  buffers: v.optional(listOf(v.pipe(natural, v.maxValue(0xffff_ffff)), buffersPerMessageMax)),
  inline: v.optional(bytes(inlineBytesMax)),
  transfer: v.optional(v.pipe(natural, v.maxValue(0xffff_ffff))),
};

export const requestFrameSchema = v.strictObject({
  t: v.literal('request'),
  id: positive,
  /** The URIs without the group and peer, which the link or the relay frame has proven already. */
  to: text(uriCharsMax),
  from: text(uriCharsMax),
  verb: v.picklist(verbs),
  /** How many milliseconds the sender will still wait, when it sends this. */
  deadline: v.pipe(amount, v.maxValue(callTimeoutMsMax)),
  trace: v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/)),
  body: v.optional(v.unknown()),
  ...attached,
});
export type RequestFrame = v.InferOutput<typeof requestFrameSchema>;

export const answerFrameSchema = v.strictObject({
  t: v.literal('answer'),
  re: positive,
  body: v.optional(v.unknown()),
  ...attached,
});
export const faultFrameSchema = v.strictObject({
  t: v.literal('fault'),
  re: positive,
  code: v.picklist(faultCodes),
  message: v.string(),
});
/** The caller no longer waits for the reply to `re`. */
export const cancelFrameSchema = v.strictObject({ t: v.literal('cancel'), re: positive });

/** The frames of a call between two peers, over their own link or through a common neighbour. */
export const callFrameSchema = v.variant('t', [
  requestFrameSchema,
  answerFrameSchema,
  faultFrameSchema,
  cancelFrameSchema,
]);
export type CallFrame = v.InferOutput<typeof callFrameSchema>;

export const neighboursMax = groupPeersMax * 4;

/**
 * The receiver's reply to an announced transfer: continue after the eager part, or stop, because it
 * was refused or cancelled.
 */
export const admitFrameSchema = v.strictObject({
  t: v.literal('admit'),
  transfer: positive,
  go: v.boolean(),
});
/** The total length of the link's chunks so far, omitting those below `dataChunkBytesMin`. */
export const ackFrameSchema = v.strictObject({ t: v.literal('ack'), bytes: natural });
/** The sender has given up a transfer that it had announced. */
export const abortFrameSchema = v.strictObject({ t: v.literal('abort'), transfer: positive });
/**
 * Whom the sender can relay to, as changes since its last message on this link: peers with a new
 * proven link, and peers without one now.
 */
export const neighboursFrameSchema = v.strictObject({
  t: v.literal('neighbours'),
  peers: listOf(peerIdSchema, neighboursMax),
  gone: listOf(peerIdSchema, neighboursMax),
});

/**
 * A call frame for a peer without a direct link. A common neighbour carries it one hop, and can
 * neither change nor repeat it.
 */
export const relayFrameSchema = v.strictObject({
  t: v.literal('relay'),
  to: peerIdSchema,
  from: peerIdSchema,
  /** The identity of `from`, whose id begins with half of it. */
  identity: identityIdSchema,
  /** Grows with every frame that `from` relays. A number that was seen before is refused. */
  counter: positive,
  /** An encoded `sealedSchema`. */
  sealed: bytes(bodyBytesMax),
  signature: bytes(64),
  ...attached,
});
export type RelayFrame = v.InferOutput<typeof relayFrameSchema>;

/**
 * What the signature of a relay frame covers besides the addresses: the call frame, and the SHA-256
 * of each buffer.
 */
export const sealedSchema = v.strictObject({
  frame: callFrameSchema,
  hashes: listOf(bytes(32), buffersPerMessageMax),
});

/** The neighbour could not pass on the relay frame with this counter. */
export const unrelayedFrameSchema = v.strictObject({
  t: v.literal('unrelayed'),
  counter: positive,
  code: v.picklist(faultCodes),
  message: text(300),
});

export const frameSchema = v.variant('t', [
  requestFrameSchema,
  answerFrameSchema,
  faultFrameSchema,
  cancelFrameSchema,
  admitFrameSchema,
  ackFrameSchema,
  abortFrameSchema,
  neighboursFrameSchema,
  relayFrameSchema,
  unrelayedFrameSchema,
  byeSchema,
]);
export type Frame = v.InferOutput<typeof frameSchema>;

export function relaySignedBytes(
  network: string,
  frame: { to: PeerId; from: PeerId; counter: number; sealed: Uint8Array },
): Uint8Array {
  return encodeWire(['lull relay v1', network, frame.to, frame.from, frame.counter, frame.sealed]);
}

/**
 * A chunk on the data channel: 12 bytes, little-endian, then the payload. The chunks of one
 * transfer come in order, buffer by buffer.
 *
 *     u32 transfer | u16 buffer index | u16 zero | u32 offset in the buffer | payload
 */
export const chunkHeaderBytes = 12;

export interface Chunk {
  readonly transfer: number;
  readonly buffer: number;
  readonly offset: number;
  readonly payload: Uint8Array;
}

/**
 * Writes the chunk into `scratch`, if given, which must be large enough. The result is then a view
 * of it.
 */
export function encodeChunk(
  chunk: Chunk,
  scratch = new Uint8Array(chunkHeaderBytes + chunk.payload.length),
): Uint8Array {
  const buffer = scratch.subarray(0, chunkHeaderBytes + chunk.payload.length);
  const view = new DataView(buffer.buffer, buffer.byteOffset, chunkHeaderBytes);
  view.setUint32(0, chunk.transfer, true);
  view.setUint16(4, chunk.buffer, true);
  view.setUint16(6, 0, true);
  view.setUint32(8, chunk.offset, true);
  buffer.set(chunk.payload, chunkHeaderBytes);
  return buffer;
}

/** Undefined if the bytes are not a valid chunk. The payload is a view. */
export function decodeChunk(buffer: Uint8Array): Chunk | undefined {
  if (buffer.length <= chunkHeaderBytes) return undefined;
  const view = new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
  const transfer = view.getUint32(0, true);
  if (transfer === 0 || view.getUint16(6, true) !== 0) return undefined;
  return {
    transfer,
    buffer: view.getUint16(4, true),
    offset: view.getUint32(8, true),
    payload: buffer.subarray(chunkHeaderBytes),
  };
}

/**
 * The first byte of a message on the control channel, followed by bytes of the frame. A frame that
 * is too large for the channel is sent in consecutive fragments.
 */
export const fragmentMore = 1;
export const fragmentLast = 0;
