// What the services API needs from a kernel, which is in this page or behind a port. Values are
// encoded here.
import type { PublicResources, UserRequest } from '../../../protocol/contracts/kernel.ts';
import type { Answer } from '../../../protocol/transport/message.ts';
import type { RequestVerb } from '../../../protocol/transport/request-verbs.ts';
import type { RegisteredService, Services } from '../../api/service-types.ts';

/** The codes with which a handler may fail. Other codes mean that the request failed on its way. */
export const handlerCodes = [
  'refused',
  'not-found',
  'conflict',
  'malformed',
  'too-large',
  'overloaded',
  'storage',
  'internal',
] as const;
export const handlerMessageCharsMax = 500;

export type HandlerReply =
  | { readonly value: Uint8Array }
  | { readonly code: (typeof handlerCodes)[number] | 'unreachable'; readonly message: string };

/** Answers a request. It never rejects, but may never resolve. */
export type RequestListener = (request: UserRequest) => Promise<HandlerReply>;

/** The kernel's side of the services API. Its methods reject with a LullError. */
export interface ServiceBackend extends Pick<Services, 'findPeers' | 'roster'> {
  services(peer: string): ReturnType<Services['services']>;
  request(
    target: { readonly uri: string; readonly verb: RequestVerb; readonly timeoutMs: number },
    value: Uint8Array | undefined,
  ): Promise<Answer>;
  serve(
    service: { readonly name?: string | undefined; readonly resources: PublicResources },
    listener: RequestListener,
  ): Promise<Pick<RegisteredService, 'name' | 'remove'>>;
}

/**
 * The key under which a port's host finds the backend of a page's API. It is not part of the public
 * API.
 */
export const serviceBackend = Symbol('serviceBackend');
