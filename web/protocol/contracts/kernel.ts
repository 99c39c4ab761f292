// Contract of the kernel's own service, through which users' programs list, request and register
// services. A user's value is encoded by the SDK, and travels as the only buffer of a message.
import * as v from 'valibot';
import { resourcesPerServiceMax, servicesMax } from '../limits.ts';
import { contract, operation, unmetered } from '../contract.ts';
import { amount, empty, listOf, natural } from '../schemas.ts';
import { requestVerbs, type RequestVerb } from '../transport/request-verbs.ts';
import { resourceNamePattern, serviceNamePattern } from '../transport/uri.ts';
import type { IdentityId, PeerId } from '../../lib/ids.ts';

const verbSchema = v.picklist(requestVerbs);

/** The public verbs of each resource. */
export const publicResourcesSchema = v.pipe(
  v.record(
    v.pipe(v.string(), v.regex(resourceNamePattern)),
    listOf(verbSchema, requestVerbs.length),
  ),
  v.maxEntries(resourcesPerServiceMax),
);
export type PublicResources = v.InferOutput<typeof publicResourcesSchema>;

const listedServiceSchema = v.strictObject({
  name: v.pipe(v.string(), v.regex(serviceNamePattern)),
  resources: publicResourcesSchema,
});
export type ListedService = v.InferOutput<typeof listedServiceSchema>;

/** A request to a service that a user has registered. */
export interface UserRequest {
  readonly resource: string;
  readonly verb: RequestVerb;
  readonly path: readonly string[];
  readonly value: Uint8Array | undefined;
  readonly peer: PeerId;
  readonly identity: IdentityId;
  /** How long the caller waits. */
  readonly timeoutMs: number;
}

/** Answers a user's request, or refuses it by throwing a FaultError. */
export type UserListener = (request: UserRequest) => Promise<Uint8Array>;

export const kernelContract = contract({
  name: 'kernel',
  operations: {
    listServices: unmetered(
      operation('services/query', 'public', empty, listOf(listedServiceSchema, servicesMax)),
    ),
    /**
     * Registers a service. Without a name, one is generated. Faults: 'refused', 'conflict',
     * 'overloaded'.
     */
    registerService: operation(
      'services/create',
      'local',
      v.strictObject({
        name: v.optional(v.string()),
        resources: publicResourcesSchema,
        listener: v.custom<UserListener>((input) => typeof input === 'function'),
      }),
      v.strictObject({ name: v.string() }),
    ),
    /** Removes a service, which must be a user's. Its pending requests are still answered. */
    removeService: operation(
      'services/delete',
      'local',
      v.strictObject({ name: v.string() }),
      empty,
    ),

    /** Sends a request with the rights of a user, and replies with its reply. */
    requestAsUser: operation(
      'requests/submit',
      'local',
      v.strictObject({ uri: v.string(), verb: verbSchema, timeoutMs: amount }),
      v.unknown(),
    ),
  },
  publishes: {
    userServices: v.strictObject({ count: natural }),
    /** The dispatcher publishes this when it has approved a request of another peer's user. */
    userRequest: empty,
  },
});
