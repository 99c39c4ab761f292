// Routes messages by URI: a local listener gets the object itself, everything else goes to the
// network manager. An unknown URI, a refused permission, a missed deadline, overload and a bug in a
// handler all yield a typed fault.
import * as v from 'valibot';
import { hexOf } from '../lib/bytes/bytes.ts';
import type { PeerId } from '../lib/ids.ts';
import { failure, FaultError, success, type Outcome } from '../lib/outcome.ts';
import { parse } from '../lib/encoding/fast-validate.ts';
import {
  bufferBytesMax,
  buffersPerMessageMax,
  callTimeoutMs,
  callTimeoutMsMax,
  userValueBytesMax,
} from '../protocol/limits.ts';
import type { Cancel, Platform } from '../platform/ports.ts';
import { accessOfPublication, type Contract, type Operation } from '../protocol/contract.ts';
import type { ListedService, PublicResources } from '../protocol/contracts/kernel.ts';
import type { Answer, Message, Reply, Verb } from '../protocol/transport/message.ts';
import { requestVerbs } from '../protocol/transport/request-verbs.ts';
import { makeUri, parseUri, pathOf } from '../protocol/transport/uri.ts';
import { Scope } from '../platform/runtime/scope.ts';
import { userSender, type SecurityManager, type Caller } from './security-manager.ts';
import {
  WithBuffers,
  type AskOptions,
  type Bus,
  type Call,
  type Handler,
  type Self,
  type Service,
  type ServiceContext,
} from '../platform/service.ts';
import { UriManager, type PortListener, type Registration } from './uri-manager.ts';
import { ExpiryClock } from '../platform/runtime/expiry-clock.ts';

/** The network manager as the dispatcher sees it. */
export interface RemoteSender {
  /**
   * Never rejects, and honours the header's deadline. A deadline of 0 means one-way: the message
   * uses an existing route and gets no reply.
   */
  send(peer: PeerId, message: Message): Promise<Reply>;
  /** Any live member, for `lull://<group>/group/...`. */
  anyPeer(): PeerId | undefined;
}

export const pendingPerServiceMax = 4_096;
/** Per publication: in total, and for each remote peer. */
const subscriptionsMax = 1_024;
export const subscriptionsPerPeerMax = 64;

interface PublicationTopic {
  latest: { body: unknown } | undefined;
  readonly subscribers: Map<string, (body: unknown) => void>;
}

const unknownService = (name: string) => failure('unknown-uri', `Unknown service "${name}".`);

export class Dispatcher {
  readonly uris: UriManager;
  readonly #local: Caller;
  readonly #expiryClock: ExpiryClock;
  readonly #topics = new Map<string, PublicationTopic>();
  readonly #contracts = new Map<string, Contract>();
  readonly #pending = new Map<string, number>();
  /** These stand in for the services that have yet to start. */
  readonly #expected = new Map<string, PortListener>();
  /** Settles the local requests that await a reply. */
  readonly #unanswered = new Set<(reply: Reply) => void>();
  /** Listeners of this tab's own remote subscriptions, by the number in the notify URI. */
  readonly #remoteSubscriptions = new Map<
    string,
    {
      from: PeerId;
      schema: v.GenericSchema;
      listen: (body: unknown) => void;
      subscribe: () => void;
    }
  >();
  #remote: RemoteSender | undefined;
  #nextId = 1;
  /** The random first half of every trace id; the second half is a counter. */
  readonly #tracePrefix: string;

  constructor(
    private readonly platform: Platform,
    private readonly security: SecurityManager,
    readonly self: Self,
  ) {
    this.uris = new UriManager(security);
    this.#local = { peer: self.peer, identity: self.identity, local: true };
    this.#expiryClock = new ExpiryClock(platform);
    this.#tracePrefix = hexOf(platform.random.bytes(4));
  }

  connect(remote: RemoteSender | undefined): void {
    this.#remote = remote;
  }

  /**
   * Call when a link to `peer` opens: it may have dropped this tab's subscriptions while
   * disconnected.
   */
  resubscribe(peer: PeerId): void {
    for (const { from, subscribe } of this.#remoteSubscriptions.values())
      if (from === peer) subscribe();
  }

  /**
   * A peer joins its group before its last services have started. So other peers' requests for
   * `services` wait, instead of failing, until `starting` has settled.
   */
  expect(services: readonly string[], starting: Promise<unknown>): void {
    const settled = Promise.allSettled([starting]).then(() => this.#expected.clear());
    for (const service of services)
      this.#expected.set(service, async (...request) => {
        await settled;
        return this.uris.resolve(service)?.(...request) ?? unknownService(service);
      });
  }

  /** Call once the services have stopped: they may never reply. */
  abortRequests(): void {
    for (const settle of this.#unanswered) settle(failure('unreachable', 'Lull has stopped.'));
  }

  context<C extends Contract>(contract: C): ServiceContext<C> {
    return this.contextOf(contract.name);
  }

  /** Like `context`, for a caller that has a service's factory but not yet its contract. */
  contextOf<C extends Contract>(name: string): ServiceContext<C> {
    const bus = this.bus(name);
    const scope = new Scope(this.platform.clock);
    return {
      ...bus,
      scope,
      platform: { ...this.platform, clock: scope },
      expiryClock: this.#expiryClock,
      traffic: this.security.traffic,
      watch: (contract, publication, listener, options) =>
        scope.adopt(bus.watch(contract, publication, listener, options)),
      publish: (publication, body) => this.#publish(`${name}/${publication}`, body),
    };
  }

  /** Registers `service` under its contract's name. */
  register(service: Service): Outcome<Registration> {
    return this.#register(service, this.#local);
  }

  /** Registers a built-in service, which may use a reserved name. */
  registerOwn(service: Service): Outcome<Registration> {
    return this.#register(service, { ...this.#local, kernel: true });
  }

  #register(service: Service, by: Caller): Outcome<Registration> {
    const { name } = service.contract;
    const outcome = this.uris.register(by, name, (message, from, path) =>
      this.#serve(service, message, from, path),
    );
    if (!outcome.ok) return outcome;
    this.#contracts.set(name, service.contract);
    const remove = () => {
      outcome.value.remove();
      if (this.uris.resolve(name) === undefined) this.#contracts.delete(name);
    };
    return success({ ...outcome.value, remove });
  }

  /** Every service with its public operations, sorted by name. */
  listServices(): ListedService[] {
    return [...this.#contracts.values()]
      .map((contract) => ({ name: contract.name, resources: publicResourcesOf(contract) }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Sends a request in the name of a user's program. The body of its reply is not validated. */
  async askAsUser(uri: string, verb: Verb, options: AskOptions): Promise<Reply> {
    const to = parseUri(uri);
    if (to === undefined) return failure('malformed', 'The destination is not a lull: URI.');
    const [resource = '', ...path] = to.path;
    const peer = this.#resolvePeer(to.peer, to.service);
    return this.#send(userSender, peer, to.service, resource, verb, {}, { ...options, path });
  }

  bus(from: string): Bus {
    return {
      self: this.self,
      ask: async (operation, request, options = {}) => {
        const reply = await this.#ask(from, operation, request, options);
        return reply as Outcome<Answer<never>>;
      },
      tell: ({ service, resource, verb }, request, peer) => {
        const message = this.#message(from, peer, service, resource, verb, request, 0);
        if (peer === this.self.peer) void this.#deliver(service, [resource], message, this.#local);
        else void this.#remote?.send(peer, message);
      },
      watch: (contract, publication, listener, options) =>
        this.#watch(
          from,
          contract,
          publication,
          listener as (body: unknown) => void,
          options?.peer,
        ),
    };
  }

  /** Delivers an inbound message whose buffers have arrived. Never rejects. */
  async receive(message: Message, from: Caller): Promise<Reply> {
    const to = parseUri(message.header.to);
    if (to === undefined) return failure('malformed', 'The destination is not a lull: URI.');
    if (to.peer !== this.self.peer && to.peer !== 'group')
      return failure('unknown-uri', 'The message is for another peer.');
    const caller = callerOf(message, from);
    if (to.service === 'notify') return this.#notify(to.path[0] ?? '', message.body, caller);
    return this.#deliver(to.service, to.path, message, caller);
  }

  async #ask(
    from: string,
    operation: Operation,
    request: unknown,
    options: AskOptions,
  ): Promise<Reply> {
    const { service, resource, verb } = operation;
    const peer = this.#resolvePeer(options.peer ?? 'self', service);
    const sent = this.#send(from, peer, service, resource, verb, request, options);
    if (peer === this.self.peer) return sent;
    const reply = await sent;
    if (!reply.ok) return reply;
    const parsed = parse(operation.reply, reply.value.body);
    return parsed.success
      ? success({ body: parsed.output, buffers: reply.value.buffers })
      : failure('malformed', `Invalid response from ${service}: ${parsed.message}`);
  }

  #send(
    from: string,
    peer: PeerId | undefined,
    service: string,
    resource: string,
    verb: Verb,
    request: unknown,
    options: AskOptions,
  ): Reply | Promise<Reply> {
    if (peer === undefined) return failure('unreachable', `No reachable peer offers "${service}".`);
    // A local request cannot be lost. It is late because the machine is, and is still carried out.
    const timeoutMs =
      options.timeoutMs ?? (peer === this.self.peer ? callTimeoutMsMax : callTimeoutMs);
    const buffers = options.buffers ?? [];
    if (buffers.length > buffersPerMessageMax)
      return failure('too-large', `A message may have at most ${buffersPerMessageMax} buffers.`);
    if (peer !== this.self.peer && buffers.some((buffer) => buffer.length > bufferBytesMax))
      return failure('too-large', `A buffer may have at most ${bufferBytesMax} bytes.`);
    const message = this.#message(from, peer, service, resource, verb, request, timeoutMs, options);
    if (peer === this.self.peer) {
      return this.#withDeadline(
        this.#deliver(
          service,
          [resource, ...(options.path ?? [])],
          message,
          callerOf(message, this.#local),
        ),
        timeoutMs,
        message.header.to,
      );
    }
    if (this.#remote === undefined)
      return failure('unreachable', 'This tab runs alone: no network binding is loaded.');
    const direction = buffers.length > 0 ? 'upload' : 'download';
    const approval = options.isForOthers ? this.security.traffic.approve(direction) : undefined;
    return approval?.ok === false ? approval : this.#remote.send(peer, message);
  }

  #message(
    from: string,
    peer: PeerId,
    service: string,
    resource: string,
    verb: Verb,
    body: unknown,
    deadline: number,
    { path = [], buffers = [], trace }: AskOptions = {},
  ): Message {
    const group = this.self.group();
    return {
      header: {
        id: this.#nextId++,
        to: makeUri(group, peer, service, resource, ...path),
        from: makeUri(group, this.self.peer, from),
        verb,
        binding: 'local',
        buffers: buffers.map((bytes, index) => ({ index, length: bytes.length, bytes })),
        deadline,
        trace: trace ?? this.#trace(),
      },
      body,
    };
  }

  /**
   * A trace id must be unique but need not be unguessable. Random bytes for each message would
   * dominate the cost of its header.
   */
  #trace(): string {
    return this.#tracePrefix + (this.#nextId >>> 0).toString(16).padStart(8, '0');
  }

  #resolvePeer(peer: PeerId | 'self' | 'group', service: string): PeerId | undefined {
    if (peer === 'self') return this.self.peer;
    if (peer !== 'group') return peer;
    return this.uris.resolve(service) === undefined ? this.#remote?.anyPeer() : this.self.peer;
  }

  #withDeadline(work: Promise<Reply>, timeoutMs: number, what: string): Promise<Reply> {
    return new Promise((resolve) => {
      const settle = (reply: Reply) => {
        cancel();
        this.#unanswered.delete(settle);
        resolve(reply);
      };
      const cancel = this.platform.clock.after(timeoutMs, () =>
        settle(failure('too-late', `No response within ${timeoutMs} ms from ${what}.`)),
      );
      this.#unanswered.add(settle);
      void work.then(settle);
    });
  }

  async #deliver(
    service: string,
    path: readonly string[],
    message: Message,
    from: Caller,
  ): Promise<Reply> {
    const listener =
      this.uris.resolve(service) ?? (from.local ? undefined : this.#expected.get(service));
    if (listener === undefined) return unknownService(service);
    if (message.header.verb === 'subscribe' || message.header.verb === 'unsubscribe') {
      return this.#subscribeRemote(service, path[0] ?? '', message, from);
    }
    const pending = this.#pending.get(service) ?? 0;
    if (pending >= pendingPerServiceMax)
      return failure('overloaded', `"${service}" already has ${pending} pending requests.`);
    this.#pending.set(service, pending + 1);
    try {
      return await listener(message, from, path);
    } finally {
      this.#pending.set(service, (this.#pending.get(service) ?? 1) - 1);
    }
  }

  async #serve(
    service: Service,
    message: Message,
    from: Caller,
    path: readonly string[],
  ): Promise<Reply> {
    const { contract } = service;
    const { verb, buffers, deadline, trace } = message.header;
    const [resource = '', ...rest] = path;
    const operation = contract.operations.find(
      (each) => each.resource === resource && each.verb === verb,
    );
    if (operation === undefined)
      return failure('unknown-uri', `"${contract.name}" has no ${verb} of "${resource}".`);
    const approval = this.security.approveMessage(from, operation);
    if (!approval.ok) return approval;
    if (from.user && !from.local) this.#publish('kernel/userRequest', {});
    let body = message.body;
    if (!from.local) {
      // The trust boundary: from here on the body's type is trusted.
      const parsed = parse(operation.request, body);
      if (!parsed.success) return failure('malformed', `Invalid request: ${parsed.message}`);
      body = parsed.output;
    }
    const { peer, identity, local } = from;
    const call: Call = {
      from: peer,
      identity,
      local,
      path: rest,
      buffers: buffers.map((buffer) => buffer.bytes),
      timeoutMs: deadline,
      trace,
    };
    const isPublic = operation.access === 'public';
    if (isPublic && sizeOf(call.buffers) > userValueBytesMax)
      return failure('too-large', `A value may have at most ${userValueBytesMax} bytes.`);
    try {
      const handler = (service.handlers as Record<string, Handler<Operation>>)[operation.name];
      if (handler === undefined)
        return failure(
          'unknown-uri',
          `"${contract.name}" does not serve ${verb} of "${resource}".`,
        );
      const response = await handler(body, call);
      const answer = response instanceof WithBuffers ? response : new WithBuffers(response, []);
      // A read can still be refused once it is done, unlike a write.
      const isForOthers =
        identity !== this.self.identity &&
        (answer.options.isForOthers ?? (isPublic && !operation.isUnmetered && verb === 'get'));
      return success({
        body: answer.body,
        buffers: answer.buffers,
        ...(isForOthers && { isForOthers }),
      });
    } catch (error) {
      if (error instanceof FaultError) return failure(error.code, error.message, error.subcode);
      this.platform.report('bug', `${contract.name}: ${verb} ${resource} threw`, error);
      return failure(
        'internal',
        `"${contract.name}" has a bug: ${error instanceof Error ? error.message : String(error)}`,
      );
    }
  }

  #topic(key: string): PublicationTopic {
    let topic = this.#topics.get(key);
    if (topic === undefined) {
      topic = { latest: undefined, subscribers: new Map() };
      this.#topics.set(key, topic);
    }
    return topic;
  }

  #publish(key: string, body: unknown): void {
    const topic = this.#topic(key);
    topic.latest = { body };
    for (const listen of topic.subscribers.values()) this.#deliverPublication(listen, body);
  }

  /**
   * Asynchronous, so that a publisher is never re-entered by a subscriber. A microtask, so that a
   * stop signal is not delayed.
   */
  #deliverPublication(listen: (body: unknown) => void, body: unknown): void {
    void Promise.resolve()
      .then(() => listen(body))
      .catch((error: unknown) => this.platform.report('bug', 'a subscriber threw', error));
  }

  #watch(
    from: string,
    contract: Contract,
    publication: string,
    listen: (body: unknown) => void,
    peer: PeerId | undefined,
  ): Cancel {
    const id = `${this.self.peer}/${this.#nextId++}`;
    let live = true;
    const listenWhileLive = (body: unknown) => {
      if (live) listen(body);
    };
    if (peer === undefined || peer === this.self.peer) {
      const topic = this.#topic(`${contract.name}/${publication}`);
      topic.subscribers.set(id, listenWhileLive);
      if (topic.latest !== undefined) this.#deliverPublication(listenWhileLive, topic.latest.body);
      return () => {
        live = false;
        topic.subscribers.delete(id);
      };
    }
    const schema = contract.publishes[publication];
    if (schema === undefined) throw new TypeError(`${contract.name} publishes no ${publication}`);
    const key = id.slice(id.indexOf('/') + 1);
    const send = (verb: 'subscribe' | 'unsubscribe') => {
      return this.#remote?.send(
        peer,
        this.#message(from, peer, contract.name, publication, verb, { notify: key }, callTimeoutMs),
      );
    };
    const subscribe = () => void send('subscribe');
    this.#remoteSubscriptions.set(key, { from: peer, schema, listen: listenWhileLive, subscribe });
    subscribe();
    return () => {
      live = false;
      this.#remoteSubscriptions.delete(key);
      void send('unsubscribe');
    };
  }

  #subscribeRemote(service: string, publication: string, message: Message, from: Caller): Reply {
    const contract = this.#contracts.get(service);
    if (contract?.publishes[publication] === undefined)
      return failure('unknown-uri', `"${service}" publishes no "${publication}".`);
    const approval = this.security.approveMessage(from, {
      access: accessOfPublication(contract, publication),
    });
    if (!approval.ok) return approval;
    const parsed = parse(subscribeBody, message.body);
    if (!parsed.success)
      return failure('malformed', 'Invalid subscription: "notify" is missing or malformed.');
    const topic = this.#topic(`${service}/${publication}`);
    const id = `${from.peer}/${parsed.output.notify}`;
    if (message.header.verb === 'unsubscribe') {
      topic.subscribers.delete(id);
      return success({ body: {}, buffers: [] });
    }
    if (!topic.subscribers.has(id)) {
      const own = [...topic.subscribers.keys()].filter((other) =>
        other.startsWith(`${from.peer}/`),
      ).length;
      if (own >= subscriptionsPerPeerMax || topic.subscribers.size >= subscriptionsMax)
        return failure('overloaded', 'Too many subscriptions.');
    }
    const push = (body: unknown) => {
      const { notify } = parsed.output;
      const { trace } = message.header;
      const pushed = this.#message(
        service,
        from.peer,
        'notify',
        notify,
        'update',
        body,
        callTimeoutMs,
        { trace },
      );
      void this.#remote?.send(from.peer, pushed).then((reply) => {
        // A subscriber that left, or no longer knows the subscription, is dropped.
        if (!reply.ok && (reply.fault.code === 'unreachable' || reply.fault.code === 'unknown-uri'))
          topic.subscribers.delete(id);
      });
    };
    topic.subscribers.set(id, push);
    if (topic.latest !== undefined) push(topic.latest.body);
    return success({ body: {}, buffers: [] });
  }

  #notify(key: string, body: unknown, from: Caller): Reply {
    const approval = this.security.approveMessage(from, { access: 'member' });
    if (!approval.ok) return approval;
    const subscription = this.#remoteSubscriptions.get(key);
    if (subscription === undefined || subscription.from !== from.peer)
      return failure('unknown-uri', 'No such subscription.');
    const parsed = parse(subscription.schema, body);
    if (!parsed.success) return failure('malformed', 'The publication does not match its schema.');
    this.#deliverPublication(subscription.listen, parsed.output);
    return success({ body: {}, buffers: [] });
  }
}

const subscribeBody = v.strictObject({ notify: v.pipe(v.string(), v.regex(/^[0-9]{1,16}$/)) });

const callerOf = ({ header }: Message, from: Caller): Caller =>
  pathOf(header.from) === userSender ? { ...from, user: true } : from;

const sizeOf = (buffers: readonly Uint8Array[]) =>
  buffers.reduce((sum, { length }) => sum + length, 0);

function publicResourcesOf({ operations }: Contract): PublicResources {
  const offered = operations.filter(({ access }) => access === 'public');
  const verbsOf = (resource: string) =>
    requestVerbs.filter((verb) =>
      offered.some((each) => each.resource === resource && each.verb === verb),
    );
  return Object.fromEntries(offered.map(({ resource }) => [resource, verbsOf(resource)]));
}
