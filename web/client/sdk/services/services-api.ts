// The services API, on either backend: checks arguments, queues requests and runs handlers.
// /sdk.js includes this file.
import { isPeerId } from '../../../lib/ids.ts';
import {
  callTimeoutMsMax,
  resourcesPerServiceMax,
  userRequestTimeoutMs,
} from '../../../protocol/limits.ts';
import type { PublicResources } from '../../../protocol/contracts/kernel.ts';
import { requestVerbs, type RequestVerb } from '../../../protocol/transport/request-verbs.ts';
import {
  makeUri,
  parseUri,
  resourceNamePattern,
  serviceNamePattern,
} from '../../../protocol/transport/uri.ts';
import type { Semaphore } from '../../../platform/runtime/semaphore.ts';
import type { Lull, ServiceHandlers, Services } from '../../api/types.ts';
import { checkOptions } from '../argument-checks.ts';
import { badInput, messageOf, throwIfAborted, unlessAborted } from '../errors.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { refuseUnknown } from '../option-names.ts';
import {
  handlerCodes,
  handlerMessageCharsMax,
  type RequestListener,
  type ServiceBackend,
} from './service-backend.ts';
import { decodeUserValue, encodeUserValue } from './user-values.ts';

/**
 * The most concurrent requests to one operation of a peer. Further requests queue here, and leave
 * the link to other work.
 */
const concurrentRequestsMax = 16;

export function createServices(backend: ServiceBackend, self: () => Lull['self']): Services {
  const queues = new Map<string, { readonly turns: Semaphore; length: number }>();
  function inTurn<T>(operation: string, send: () => Promise<T>): Promise<T> {
    const queue = queues.get(operation) ?? {
      turns: callSemaphore(concurrentRequestsMax),
      length: 0,
    };
    queues.set(operation, queue);
    queue.length++;
    return queue.turns.run(send).finally(() => {
      if (--queue.length === 0) queues.delete(operation);
    });
  }

  return {
    findPeers: () => backend.findPeers(),
    roster: (group) => backend.roster(group),
    services: async (peer = 'self') => backend.services(peerIn(peer)),
    async request(uri, verb = 'get', value, options = {}) {
      checkOptions(options);
      refuseUnknown(options, ['timeoutMs', 'signal']);
      const { timeoutMs = userRequestTimeoutMs, signal } = options;
      if (typeof timeoutMs !== 'number' || !(timeoutMs >= 1 && timeoutMs <= callTimeoutMsMax))
        throw badInput(`"timeoutMs" must be a number from 1 to ${callTimeoutMsMax}.`);
      const target = { uri, verb: checkedVerb(verb), timeoutMs };
      const operation = `${verb} ${resourceIn(uri)}`;
      const encoded = value === undefined ? undefined : await encodeUserValue(value, 'The value');
      const reply = inTurn(operation, () => {
        throwIfAborted(signal);
        return backend.request(target, encoded);
      });
      const { body, buffers } = await unlessAborted(reply, signal);
      // Built-in services reply with a plain body, unless they return a user's value.
      return (buffers[0] === undefined ? body : decodeUserValue(buffers[0], 'The reply')) as never;
    },
    async serve(handlers, options = {}) {
      const resources = resourcesOf(handlers);
      checkOptions(options);
      refuseUnknown(options, ['name']);
      const { name } = options;
      if (name !== undefined && !(typeof name === 'string' && serviceNamePattern.test(name)))
        throw badInput(
          'The name of a service has up to 64 lower-case letters, digits and hyphens, and starts with a letter.',
        );
      const service = await backend.serve({ name, resources }, listenerOf(handlers));
      let removal: Promise<void> | undefined;
      const remove = () => (removal ??= service.remove());
      return {
        name: service.name,
        get uri() {
          return makeUri(self().group, self().peer, service.name);
        },
        remove,
        [asyncDispose]: remove,
      };
    },
  };
}

function peerIn(text: unknown): string {
  const peer = typeof text === 'string' ? (/^lull:\/\/[^/]+\/([^/]+)/.exec(text)?.[1] ?? text) : '';
  if (peer === 'self' || isPeerId(peer)) return peer;
  throw badInput('Expected the id of a peer, its URI, or "self".');
}

function resourceIn(uri: unknown): string {
  const to = typeof uri === 'string' ? parseUri(uri) : undefined;
  if (to === undefined || to.peer === 'group' || to.path.length === 0)
    throw badInput(
      'Expected a URI of the form lull://<group>/<peer>/<service>/<resource>, such as lull://self/self/clock/time. Each part has up to 128 letters, digits or "._~-".',
    );
  return `${to.peer}/${to.service}/${to.path[0]}`;
}

function checkedVerb(text: unknown): RequestVerb {
  const verb = requestVerbs.find((known) => known === text);
  if (verb === undefined)
    throw badInput(`"${String(text)}" is not a verb. Use one of: ${requestVerbs.join(', ')}.`);
  return verb;
}

function resourcesOf(handlers: ServiceHandlers): PublicResources {
  const invalid = () =>
    badInput('Expected functions by resource and verb, such as { count: { get: () => 1 } }.');
  const entriesOf = (table: unknown): [string, unknown][] => {
    const entries = typeof table === 'object' && table !== null ? Object.entries(table) : [];
    if (entries.length === 0) throw invalid();
    return entries;
  };
  const resources = entriesOf(handlers).map(([resource, operations]) => {
    if (!resourceNamePattern.test(resource))
      throw badInput(`"${resource}" is not a valid name for a resource.`);
    const verbs = entriesOf(operations).map(([verb, handler]) => {
      if (typeof handler !== 'function') throw invalid();
      return checkedVerb(verb);
    });
    return [resource, verbs] as const;
  });
  if (resources.length > resourcesPerServiceMax)
    throw badInput(`A service may have at most ${resourcesPerServiceMax} resources.`);
  return Object.fromEntries(resources);
}

/**
 * Turns handlers into a listener. Their errors lose the stack, because the caller is a stranger.
 */
const listenerOf =
  (handlers: ServiceHandlers): RequestListener =>
  async ({ resource, verb, value, peer, identity, path }) => {
    try {
      const decoded = value && decodeUserValue(value, 'The value');
      const reply = await handlers[resource]![verb]!(decoded, { peer, identity, path });
      return { value: await encodeUserValue(reply, 'The reply') };
    } catch (error) {
      const thrown = Object(error) as { readonly code?: unknown; readonly message?: unknown };
      const code = handlerCodes.find((known) => known === thrown.code);
      const reason = messageOf(thrown.message ?? error);
      const message = code === undefined ? `The handler failed: ${reason}` : reason;
      return { code: code ?? 'internal', message: message.slice(0, handlerMessageCharsMax) };
    }
  };
