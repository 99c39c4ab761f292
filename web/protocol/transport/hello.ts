// The handshake message that each side of a new link sends on its control channel, without waiting
// for the other's: its identity, its wire version, and the proof. It is always MessagePack,
// because it negotiates the binding.
import * as v from 'valibot';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { PeerId } from '../../lib/ids.ts';
import {
  bytes,
  identityIdSchema,
  listOf,
  peerIdSchema,
  positive,
  storeIdSchema,
  text,
} from '../schemas.ts';

/** Readable in every version, so that two peers of different versions can report that. */
export const helloVersionSchema = v.object({ v: positive });

export const helloSchema = v.strictObject({
  /** The wire version. */
  v: positive,
  network: text(128),
  peer: peerIdSchema,
  identity: identityIdSchema,
  /** Null unless the tab is its profile's leader. */
  store: v.nullable(storeIdSchema),
  /** Wire bindings, in order of preference. */
  bindings: v.pipe(listOf(text(32), 8), v.minLength(1)),
});
export type Hello = v.InferOutput<typeof helloSchema>;

/**
 * `proof` signs `proofBytes`. It is bound to this link, so it is worthless on any other. In a
 * private network there is also `mac`, the HMAC-SHA256 of `macBytes` with the network's key.
 */
export const signedHelloSchema = v.strictObject({
  t: v.literal('hello'),
  hello: bytes(2_048),
  proof: bytes(64),
  mac: v.optional(bytes(32)),
});

const byeCodes = [
  'version', // no wire version in common
  'network', // another network
  'identity', // the proof is invalid
  'refused', // denied by the security manager
  'duplicate', // another link to the same peer is kept
  'malformed', // a message cannot be parsed
  'overloaded', // too many links, or a flood on this one
  'too-late', // the handshake took too long
  'leaving', // the tab is closing, or no longer needs this link
] as const;

/**
 * The last message on a link: why it closes, with a message for the user. Readable in every
 * version.
 */
export const byeSchema = v.strictObject({
  t: v.literal('bye'),
  code: v.picklist(byeCodes),
  sentence: text(300),
});
export type Bye = v.InferOutput<typeof byeSchema>;
export type ByeCode = Bye['code'];

/** What the proof of a hello signs. The role prevents a reflection attack. */
export function proofBytes(
  binding: Uint8Array,
  role: 'dialler' | 'dialled',
  from: PeerId,
  to: PeerId,
  hello: Uint8Array,
): Uint8Array {
  return encodeWire(['lull link v1', binding, role, from, to, hello]);
}

/** What the MAC of a hello covers: the same, under a tag of its own. */
export function macBytes(
  binding: Uint8Array,
  role: 'dialler' | 'dialled',
  from: PeerId,
  to: PeerId,
  hello: Uint8Array,
): Uint8Array {
  return encodeWire(['lull network link v1', binding, role, from, to, hello]);
}
