// Types and helpers for declaring a service's contract: for each resource and verb, the request and
// reply schemas, and who may call.
import type * as v from 'valibot';
import type { Verb } from './transport/message.ts';

/**
 * 'local': only this tab. 'member': any authenticated peer of the network that is not denied,
 * whatever its group. A handler that serves only its own group must check that itself.
 * 'public': also the programs of users, which the other two exclude, even in this tab.
 */
export type Access = 'local' | 'member' | 'public';

export interface Operation<Request = unknown, Response = unknown> {
  readonly access: Access;
  /** A public operation that is served even beyond the donor's limits on traffic. */
  readonly isUnmetered?: true;
  readonly request: v.GenericSchema<unknown, Request>;
  readonly reply: v.GenericSchema<unknown, Response>;
}

export interface Contract {
  readonly name: string;
  readonly resources: { readonly [resource: string]: { readonly [verb in Verb]?: Operation } };
  /**
   * What can be subscribed to, by name. A subscriber first gets the latest publication, if there is
   * one.
   */
  readonly publishes: { readonly [resource: string]: v.GenericSchema };
  /** The publications with 'member' access. All others are local. */
  readonly memberPublications?: readonly string[];
}

export function operation<Q extends v.GenericSchema, R extends v.GenericSchema>(
  access: Access,
  request: Q,
  reply: R,
) {
  return { access, request, reply };
}

/** For an operation whose reply costs little more than a refusal would. */
export const unmetered = <O extends Operation>(metered: O) =>
  ({ ...metered, isUnmetered: true }) as const;

export const contract = <const C extends Contract>(
  definition: C & { readonly memberPublications?: readonly (keyof C['publishes'])[] },
): C => definition;

export const accessOfPublication = (
  { memberPublications }: Contract,
  publication: string,
): Access => (memberPublications?.includes(publication) === true ? 'member' : 'local');

export type RequestOf<
  C extends Contract,
  R extends keyof C['resources'],
  V extends keyof C['resources'][R],
> = C['resources'][R][V] extends { request: infer S extends v.GenericSchema }
  ? v.InferOutput<S>
  : never;
export type ReplyOf<
  C extends Contract,
  R extends keyof C['resources'],
  V extends keyof C['resources'][R],
> = C['resources'][R][V] extends {
  reply: infer S extends v.GenericSchema;
}
  ? v.InferOutput<S>
  : never;
export type PublicationOf<C extends Contract, P extends keyof C['publishes']> = v.InferOutput<
  C['publishes'][P]
>;
