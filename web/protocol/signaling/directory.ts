// The protocol between a tab and the signaling server's group directory: JSON text frames on one
// WebSocket.
//
//   server: challenge ->          <- join :client
//   server: welcome ->            (then joined, left, moved, neighbours, beat as they happen)
//   server: refused ->            (and the socket closes)
import * as v from 'valibot';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { IdentityId, PeerId, StoreId } from '../../lib/ids.ts';
import { groupPeersMax, wireVersion } from '../limits.ts';
import { groupAliasesMax, contactsMax, neighboursMax } from '../contracts/groups.ts';
import {
  groupIdSchema,
  identityIdSchema,
  listOf,
  peerIdSchema,
  positive,
  storeIdSchema,
  text,
} from '../schemas.ts';

/** The longest frame that the server sends: a whole listing of the roster. */
export const directoryFrameCharsMax = 512 * 1024;
/**
 * The server's heartbeat interval. A client that receives nothing for three intervals reconnects.
 */
export const directoryBeatEveryMs = 10_000;
/** In an HTTP request, the id of the sender's network, which a private site asks for. */
export const networkHeader = 'Lull-Network';
const networkNameCharsMax = 128;

const hexOfBytes = (count: number, name: string) =>
  v.pipe(v.string(), v.regex(new RegExp(`^[0-9a-f]{${2 * count}}$`), `not a ${name}`));
const siteVersionSchema = text(64);

export const directoryEntrySchema = v.strictObject({
  peer: peerIdSchema,
  store: v.nullable(storeIdSchema),
});

export const directoryJoinSchema = v.strictObject({
  type: v.literal('join'),
  /** The tab's wire version. */
  v: v.pipe(positive, v.maxValue(wireVersion)),
  network: v.pipe(text(networkNameCharsMax), v.nonEmpty()),
  peer: peerIdSchema,
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
  /**
   * The peer's current or previous group. The directory assigns it there again, and recreates the
   * group if necessary.
   */
  lastGroup: v.nullable(groupIdSchema),
  /** By `identity`, with Ed25519 over `joinProofBytes`, in hex. */
  signature: hexOfBytes(64, 'signature'),
});
export type DirectoryJoinMessage = v.InferOutput<typeof directoryJoinSchema>;

/** A group may be larger than its limit until it is split. */
const directoryMembersMax = 2 * groupPeersMax;

const neighbourhoodFields = {
  /** Groups that were merged into this one, which now represents them. */
  absorbed: listOf(groupIdSchema, groupAliasesMax - 1),
  /**
   * Neighbouring groups and whom to dial in each, in bridge order (lib/distributed/group-rings.ts).
   */
  neighbours: listOf(
    v.strictObject({ group: groupIdSchema, contacts: listOf(peerIdSchema, contactsMax) }),
    neighboursMax,
  ),
};

/** Why the server refuses a join. 'overloaded', 'taken' and 'too-late' may be temporary. */
const directoryRefusals = [
  'version',
  'malformed',
  'forged',
  'taken',
  'overloaded',
  'too-late',
  'private',
] as const;
export type DirectoryRefusal = (typeof directoryRefusals)[number];

export const directoryFrameSchema = v.variant('type', [
  /** `nonce` is 32 random bytes in hex, new for each socket. */
  v.strictObject({
    type: v.literal('challenge'),
    nonce: hexOfBytes(32, 'nonce'),
    siteVersion: siteVersionSchema,
  }),
  /** `members` are those online now, without the new one. */
  v.strictObject({
    type: v.literal('welcome'),
    group: groupIdSchema,
    members: listOf(directoryEntrySchema, directoryMembersMax),
    siteVersion: siteVersionSchema,
    ...neighbourhoodFields,
  }),
  /**
   * The peer is in another group from now on, which was merged with the old one or is half of it.
   * `members` does not include the peer itself.
   */
  v.strictObject({
    type: v.literal('moved'),
    group: groupIdSchema,
    members: listOf(directoryEntrySchema, directoryMembersMax),
    ...neighbourhoodFields,
  }),
  /** Replaces the previous neighbourhood. */
  v.strictObject({ type: v.literal('neighbours'), ...neighbourhoodFields }),
  v.strictObject({
    type: v.literal('joined'),
    peer: peerIdSchema,
    store: v.nullable(storeIdSchema),
  }),
  v.strictObject({ type: v.literal('left'), peer: peerIdSchema }),
  v.strictObject({ type: v.literal('beat') }),
  v.strictObject({
    type: v.literal('refused'),
    code: v.picklist(directoryRefusals),
    message: text(300),
  }),
]);
export type DirectoryFrame = v.InferOutput<typeof directoryFrameSchema>;

/**
 * What the joining identity signs. The nonce prevents replay, and the tag provides domain
 * separation.
 */
export function joinProofBytes(
  nonce: string,
  join: { network: string; peer: PeerId; store: StoreId | null },
): Uint8Array<ArrayBuffer> {
  return encodeWire(['lull directory join v1', nonce, join.network, join.peer, join.store]);
}

/** What an identity signs to prove to the PeerServer that it owns the id `peer`. */
export function introductionProofBytes(peer: PeerId): Uint8Array<ArrayBuffer> {
  return encodeWire(['lull introduction v1', peer]);
}

const introductionTokenForm = /^([0-9a-f]{64})\.([0-9a-f]{128})$/;

/** The `token` for PeerJS: who signs, and the signature over `introductionProofBytes` in hex. */
export const introductionToken = (identity: IdentityId, signatureHex: string) =>
  `${identity}.${signatureHex}`;

/** Undefined for any other token (PeerJS generates a random one by default). */
export function parseIntroductionToken(
  token: string,
): { identity: IdentityId; signatureHex: string } | undefined {
  const match = introductionTokenForm.exec(token);
  return match === null ? undefined : { identity: match[1] as IdentityId, signatureHex: match[2]! };
}
