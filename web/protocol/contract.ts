// Types and helpers for declaring a service's contract: its operations, each with its name, its
// address on the wire, who may call it, and the schemas of its request and reply.
import type * as v from 'valibot';
import type { Verb } from './transport/message.ts';

/**
 * 'local': only this tab. 'member': any authenticated peer of the network that is not denied,
 * whatever its group. A handler that serves only its own group must check that itself.
 * 'public': also the programs of users, which the other two exclude, even in this tab.
 */
export type Access = 'local' | 'member' | 'public';

interface Declaration {
  readonly resource: string;
  readonly verb: Verb;
  readonly access: Access;
  /** A public operation that is served even beyond the donor's limits on traffic. */
  readonly isUnmetered?: true;
  readonly request: v.GenericSchema;
  readonly reply: v.GenericSchema;
}

export interface Operation extends Declaration {
  readonly service: string;
  /** Callers and handlers use the name, and messages carry the resource and the verb. */
  readonly name: string;
}

export interface Contract {
  readonly name: string;
  readonly operations: readonly Operation[];
  /**
   * What can be subscribed to, by name. A subscriber first gets the latest publication, if there is
   * one.
   */
  readonly publishes: { readonly [resource: string]: v.GenericSchema };
  /** The publications with 'member' access. All others are local. */
  readonly memberPublications?: readonly string[];
}

interface Schemas<Q, R> {
  readonly request: Q;
  readonly reply: R;
}

export function operation<Q extends v.GenericSchema, R extends v.GenericSchema>(
  route: `${string}/${Verb}`,
  access: Access,
  request: Q,
  reply: R,
): Omit<Declaration, keyof Schemas<Q, R>> & Schemas<Q, R> {
  const [resource, verb] = route.split('/') as [string, Verb];
  return { resource, verb, access, request, reply };
}

/** Marks an operation whose reply costs little more than a refusal would. */
export const unmetered = <D extends Declaration>(metered: D): D => ({
  ...metered,
  isUnmetered: true,
});

type Named<Declarations> = {
  readonly [Name in keyof Declarations]: Declarations[Name] & Pick<Operation, 'service' | 'name'>;
};

/** Each operation becomes a member of the contract: `bus.ask(queueContract.claim, request)`. */
export function contract<
  Declarations extends Record<string, Declaration>,
  Publishes extends Contract['publishes'],
>(definition: {
  readonly name: string;
  readonly operations: Declarations;
  readonly publishes: Publishes;
  readonly memberPublications?: readonly (keyof Publishes & string)[];
}): Omit<Contract, 'publishes'> & { readonly publishes: Publishes } & Named<Declarations> {
  const operations = Object.entries(definition.operations).map(([name, declaration]) => ({
    ...declaration,
    service: definition.name,
    name,
  }));
  const named = Object.fromEntries(operations.map((each) => [each.name, each]));
  return { ...(named as Named<Declarations>), ...definition, operations };
}

export const accessOfPublication = (
  { memberPublications }: Contract,
  publication: string,
): Access => (memberPublications?.includes(publication) === true ? 'member' : 'local');

export type RequestOf<O> = O extends { readonly request: infer S extends v.GenericSchema }
  ? v.InferOutput<S>
  : never;
export type ReplyOf<O> = O extends { readonly reply: infer S extends v.GenericSchema }
  ? v.InferOutput<S>
  : never;
export type PublicationOf<C extends Contract, P extends keyof C['publishes']> = v.InferOutput<
  C['publishes'][P]
>;
