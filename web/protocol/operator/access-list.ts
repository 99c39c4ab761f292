// The access list: who may submit jobs and host apps on a site. The operator signs it and tabs
// gossip it, like the deny list.
import * as v from 'valibot';
import { denyEntriesMax } from '../limits.ts';
import { amount, identityIdSchema, listOf, positive, text } from '../schemas.ts';

export const rights = ['submit', 'host'] as const;
export type Right = (typeof rights)[number];
export const rightLabels: Readonly<Record<Right, string>> = {
  submit: 'submit jobs',
  host: 'host apps',
};

const rightsSchema = listOf(v.picklist(rights), rights.length);
export const contactCharsMax = 100;

export const accessListSchema = v.strictObject({
  v: v.literal(1),
  version: positive,
  signedAt: amount,
  /** The rights that need a credential. All others are open to everyone. */
  restricted: rightsSchema,
  /** The operator's instructions for getting a credential, appended to each refusal. */
  contact: text(contactCharsMax),
  credentials: listOf(
    v.strictObject({ identity: identityIdSchema, may: rightsSchema }),
    denyEntriesMax,
  ),
});
export type AccessList = v.InferOutput<typeof accessListSchema>;

export interface Access {
  /** Needs no credential. */
  readonly operator: string | null;
  readonly access: AccessList | null;
}

/**
 * Why this identity lacks the right; undefined if it has it. With 'owner', the message is in the
 * third person.
 */
export function accessRefusal(
  { operator, access }: Access,
  identity: string,
  right: Right,
  who: 'you' | 'owner' = 'you',
): string | undefined {
  if (access === null || !access.restricted.includes(right) || identity === operator)
    return undefined;
  if (
    access.credentials.some(
      (credential) => credential.identity === identity && credential.may.includes(right),
    )
  )
    return undefined;
  const [needs, whose] =
    who === 'you'
      ? ['On this site you need a credential from its operator', 'Your']
      : ["Its owner needs a credential from this site's operator", "The owner's"];
  return `${needs} to ${rightLabels[right]}. ${whose} public key is ${identity}. ${access.contact}`.trim();
}
