// Who may submit jobs and host apps on a site. The operator signs it and tabs pass it on, as they do the deny list. It is a list of its
// own because older tabs refuse a deny list with fields they do not know.
import * as v from 'valibot';
import { denyEntriesMax } from '../limits.ts';
import { amount, identityIdSchema, listOf, positive, text } from './schemas.ts';

export const rights = ['submit', 'host'] as const;
export type Right = (typeof rights)[number];
export const rightWords: Readonly<Record<Right, string>> = { submit: 'submit jobs', host: 'host apps' };

const rightsSchema = listOf(v.picklist(rights), rights.length);
export const contactCharsMax = 100;

export const accessListSchema = v.strictObject({
  v: v.literal(1),
  version: positive,
  signedAt: amount,
  /** What needs a credential. Everybody may do the rest. */
  restricted: rightsSchema,
  /** How to get a credential, in the operator's words. It ends each refusal. */
  contact: text(contactCharsMax),
  credentials: listOf(v.strictObject({ identity: identityIdSchema, may: rightsSchema }), denyEntriesMax),
});
export type AccessList = v.InferOutput<typeof accessListSchema>;

export interface Access {
  /** Needs no credential. */
  readonly operator: string | null;
  readonly access: AccessList | null;
}

/** Why this person lacks the right, as a sentence; undefined if they have it. With `owner`, it is worded for any reader. */
export function whyNotAllowed(
  { operator, access }: Access,
  identity: string,
  right: Right,
  who: 'you' | 'owner' = 'you',
): string | undefined {
  if (access === null || !access.restricted.includes(right) || identity === operator) return undefined;
  if (access.credentials.some((given) => given.identity === identity && given.may.includes(right))) return undefined;
  const [needs, whose] =
    who === 'you'
      ? ['On this site you need a credential from its operator', 'Your']
      : ["Its owner needs a credential from this site's operator", "The owner's"];
  return `${needs} to ${rightWords[right]}. ${whose} public key is ${identity}. ${access.contact}`.trim();
}
