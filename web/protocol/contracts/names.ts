// Contract of the names service: users' display names. Each is signed by its user, so any peer may
// forward it.
import * as v from 'valibot';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { contract, operation } from '../contract.ts';
import { gossipOperations, type Topic } from '../gossip.ts';
import { bytes, empty, identityIdSchema, listOf, natural, text } from '../schemas.ts';

/** Untrusted text. `sanitizeDisplayName` is applied wherever it is shown. */
const nameText = text(200);
/** Enough for a group and its neighbours, or for a roster. */
export const namesMax = 512;

export const namesSchema = listOf(
  v.strictObject({ identity: identityIdSchema, name: nameText }),
  namesMax,
);

const signedNameSchema = v.strictObject({
  identity: identityIdSchema,
  /** '' if the user has removed the name. */
  name: nameText,
  /** By the user's own clock, in ms since 1970. The latest name wins. */
  at: natural,
  signature: bytes(64),
});
export type SignedName = v.InferOutput<typeof signedNameSchema>;
export const namesTopic: Topic<SignedName> = {
  service: 'names',
  record: signedNameSchema,
  payloadBytesMax: 64 * 1024,
};

/**
 * What the identity signs. The network is part of it, so a name does not count in another network.
 */
export const nameStatement = (
  network: string,
  { identity, name, at }: Omit<SignedName, 'signature'>,
): Uint8Array => encodeWire(['lull name v1', network, identity, name, at]);

export const namesContract = contract({
  name: 'names',
  operations: {
    setOwnName: operation(
      'own/replace',
      'local',
      v.strictObject({ name: nameText, at: natural }),
      empty,
    ),

    /** From the roster: names that their users have reported themselves, or '' for none. */
    recordNames: operation('known/update', 'local', v.strictObject({ names: namesSchema }), empty),
    /** The same as the publication. */
    listNames: operation('known/query', 'local', empty, v.strictObject({ names: namesSchema })),

    /** Names cannot be pulled, so the sender decides how far they spread. */
    pushGossip: gossipOperations.pushGossip,
  },
  publishes: {
    /** Only identities that have a name. */
    names: v.strictObject({ names: namesSchema }),
  },
});
