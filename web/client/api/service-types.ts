// The part of the public API that lists, requests and registers services by their URIs.
import type { IdentityId, PeerId } from '../../lib/ids.ts';
import type { RequestVerb } from '../../protocol/transport/request-verbs.ts';
import type { AutoClosing } from './disposable.ts';
import type { PeerInfo } from './network-types.ts';
import type { Roster } from './roster-types.ts';

export interface FoundPeer extends PeerInfo {
  readonly group: string;
  /** The peer's URI, `lull://<group>/<peer>`, with which the URIs of its services begin. */
  readonly uri: string;
}

export interface ServiceInfo {
  readonly name: string;
  readonly uri: string;
  /** The verbs that you may use, by resource. Empty for a service that is internal to Lull. */
  readonly resources: Readonly<Record<string, readonly RequestVerb[]>>;
}

export interface RequestOptions {
  /** How long to wait for the reply once the request is sent. Default: 30 000. */
  readonly timeoutMs?: number;
  /** Aborting this signal ends the wait for the reply. A handler that has started continues. */
  readonly signal?: AbortSignal;
}

/** What a handler knows of a request besides its value. */
export interface ServiceRequest {
  readonly peer: PeerId;
  /** The identity that the caller has proved to have. */
  readonly identity: IdentityId;
  /** The path segments that follow the resource in the URI. */
  readonly path: readonly string[];
}

/**
 * A service's handlers, by resource and verb. Any peer of the network may send any value, so check
 * it.
 */
export type ServiceHandlers = Readonly<
  Record<
    string,
    { readonly [V in RequestVerb]?: (value: unknown, request: ServiceRequest) => unknown }
  >
>;

export interface ServeOptions {
  /**
   * The service's name: lower-case letters, digits and hyphens, starting with a letter. Default: a
   * generated name.
   */
  readonly name?: string;
}

/** A service that this program has registered. `await using` removes it. */
export interface RegisteredService extends AutoClosing {
  readonly name: string;
  /** The service's URI, which changes with this tab's peer id. */
  readonly uri: string;
  /** Removes the service and frees its name. Handlers that have started still reply. */
  remove(): Promise<void>;
}

export interface Services {
  /** Lists peers as `peers` does, but for every group that responds. This tab comes first. */
  findPeers(): Promise<FoundPeer[]>;
  /**
   * Returns the machines of all groups and their totals, as on the Network page. It wakes no
   * dormant donor. A large network lists only this tab's group, and `group`.
   */
  roster(group?: string): Promise<Roster>;
  /** Lists the services of a peer, given by its id or URI. Default: this tab. */
  services(peer?: string): Promise<ServiceInfo[]>;
  /**
   * Sends a request to `lull://<group>/<peer>/<service>/<resource>`, at most once, and resolves
   * with the reply. The default verb is 'get'.
   */
  request<Reply = unknown>(
    uri: string,
    verb?: RequestVerb,
    value?: unknown,
    options?: RequestOptions,
  ): Promise<Reply>;
  /** Registers a service, whose handlers run in this program until it ends. */
  serve(handlers: ServiceHandlers, options?: ServeOptions): Promise<RegisteredService>;
}
