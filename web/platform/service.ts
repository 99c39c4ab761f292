// The interface of a service and of its context. Services reach each other only through the bus.
import type { GroupId, IdentityId, PeerId } from '../lib/ids.ts';
import type { Outcome } from '../lib/outcome.ts';
import type { TrafficAllowance } from '../lib/traffic-allowance.ts';
import type { Cancel, Platform } from './ports.ts';
import type {
  Contract,
  Operation,
  PublicationOf,
  ReplyOf,
  RequestOf,
} from '../protocol/contract.ts';
import type { Answer } from '../protocol/transport/message.ts';
import type { Scope } from './runtime/scope.ts';
import type { ExpiryClock } from './runtime/expiry-clock.ts';

export interface Call {
  readonly from: PeerId;
  readonly identity: IdentityId;
  /** True if the caller is in this tab. */
  readonly local: boolean;
  /** What follows the resource in the URI. */
  readonly path: readonly string[];
  readonly buffers: readonly Uint8Array[];
  /** How long the caller waits; 0 for a one-way message. */
  readonly timeoutMs: number;
  readonly trace: string;
}

/**
 * A reply with buffers. A handler returns this or a plain body, and refuses by throwing a
 * FaultError.
 */
export class WithBuffers<T> {
  constructor(
    readonly body: T,
    readonly buffers: readonly Uint8Array[],
    /** `AskOptions` explains this field. */
    readonly options: { readonly isForOthers?: boolean } = {},
  ) {}
}
type MaybePromise<T> = T | Promise<T>;

export type Handler<O> = (
  request: RequestOf<O>,
  call: Call,
) => MaybePromise<ReplyOf<O> | WithBuffers<ReplyOf<O>>>;

export type Handlers<C extends Contract> = {
  readonly [Name in Exclude<keyof C, keyof Contract>]: Handler<C[Name]>;
};

export interface AskOptions {
  /**
   * The target. Absent or 'self': this tab. 'group': any member that offers the service, this tab
   * first.
   */
  readonly peer?: PeerId | 'self' | 'group';
  readonly buffers?: readonly Uint8Array[];
  /** Default: `callTimeoutMs`, or `callTimeoutMsMax` for a service in this tab. */
  readonly timeoutMs?: number;
  readonly path?: readonly string[];
  readonly trace?: string;
  /** The call moves other people's data, so it is refused beyond the donor's traffic limits. */
  readonly isForOthers?: boolean;
}

export interface Self {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  /** The network's name: 'public' unless an invite was followed. */
  readonly network: string;
  /**
   * Names a private network in the directory. Unlike `network`, it changes when the key is rotated,
   * so holders of an earlier key do not meet the members.
   */
  readonly networkId?: string;
  /**
   * In a private network, a secret derived from its key. It keeps the server from recognising the
   * keys that it tracks.
   */
  readonly trackerSalt?: Uint8Array | undefined;
  /** Changes when the directory places the tab; a lone tab is a group of its own. */
  group(): GroupId;
}

export interface Bus {
  readonly self: Self;
  /** Never rejects. */
  ask<O extends Operation>(
    operation: O,
    request: RequestOf<O>,
    options?: AskOptions,
  ): Promise<Outcome<Answer<ReplyOf<O>>>>;
  /**
   * Sends a one-way message. Delivery is not confirmed, and no link is opened for it. Use it for
   * hints, and for updates that also spread in another way.
   */
  tell<O extends Operation>(operation: O, request: RequestOf<O>, peer: PeerId): void;
  /**
   * Subscribes until cancelled; the first call carries the latest publication. Listeners are called
   * asynchronously. Another `peer` serves only the contract's `memberPublications`.
   */
  watch<C extends Contract, P extends keyof C['publishes'] & string>(
    contract: C,
    publication: P,
    listener: (body: PublicationOf<C, P>) => void,
    options?: { readonly peer?: PeerId },
  ): Cancel;
}

export interface ScopedBus extends Bus {
  /** Closes when the service stops, which also ends its subscriptions. */
  readonly scope: Scope;
}

export interface ServiceContext<C extends Contract> extends ScopedBus {
  /** Its clock is `scope`, so no timer of the service outlives it. */
  readonly platform: Platform;
  readonly expiryClock: ExpiryClock;
  readonly traffic: TrafficAllowance;
  publish<P extends keyof C['publishes'] & string>(publication: P, body: PublicationOf<C, P>): void;
}

/**
 * A service of the kernel, reached by its URI. It is started once, and stopped by closing its
 * scope: whatever else must happen then is registered with `scope.defer`.
 */
export interface Service<C extends Contract = Contract> {
  readonly contract: C;
  readonly handlers: Handlers<C>;
  start(): Promise<void> | void;
}

/** Creates the service, which must do nothing before `start`. */
export type ServiceFactory<C extends Contract> = (context: ServiceContext<C>) => Service<C>;
