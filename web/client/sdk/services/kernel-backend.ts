// The backend of the services API on this page's kernel.
import { networkContract } from '../../../protocol/contracts/network.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { isPeerId, peerId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { userRequestTimeoutMs } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { RequestOf } from '../../../protocol/contract.ts';
import { peerKey } from '../../../protocol/contracts/dormancy.ts';
import { kernelContract, type UserListener } from '../../../protocol/contracts/kernel.ts';
import { makeUri, parseUri } from '../../../protocol/transport/uri.ts';
import { Semaphore } from '../../../platform/runtime/semaphore.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import { wakeTabs } from '../host/waking-bus.ts';
import { findPeers } from './find-peers.ts';
import { readRoster } from './read-roster.ts';
import type { HandlerReply, RequestListener, ServiceBackend } from './service-backend.ts';

/** The most requests that one service of this page may have yet to answer. */
export const pendingRequestsMax = 256;

/** @param joined resolves once a kernel runs, and has met its group */
export function kernelBackend(host: KernelHost, joined: () => Promise<void>): ServiceBackend {
  const registered = new Map<string, RequestOf<typeof kernelContract.registerService>>();
  /**
   * The current kernel's bus. Unlike `host.bus()`, it does not repeat a request after a restart.
   */
  let bus: Bus;
  host.onKernel((next) => {
    bus = next;
    for (const service of registered.values())
      void bus.ask(kernelContract.registerService, service);
  });

  /** Wakes a peer to which there is no link, because it may be a dormant donor. */
  async function wake(peer = 'self'): Promise<void> {
    await host.started;
    const reply = await host.bus().ask(networkContract.listLinks, {});
    if (!reply.ok || !isPeerId(peer) || peer === bus.self.peer) return;
    if (reply.value.body.links.every((link) => link.peer !== peer))
      await wakeTabs(bus, [peerKey(peer)]);
  }

  return {
    findPeers: () => joined().then(() => findPeers(host.bus())),
    roster: (group) => joined().then(() => readRoster(host.bus(), group)),
    async services(id) {
      await wake(id);
      const peer = id === 'self' ? bus.self.peer : peerId(id);
      const options = { peer, timeoutMs: userRequestTimeoutMs };
      const [services, status] = await Promise.all([
        bus.ask(kernelContract.listServices, {}, options),
        bus.ask(trackerContract.getGroupStatus, {}, options),
      ]);
      const context = `The services of ${peer} could not be listed`;
      const { group } = valueOf(status, context).body;
      return valueOf(services, context).body.map(({ name, resources }) => ({
        name,
        uri: makeUri(group, peer, name),
        resources,
      }));
    },
    async request(target, value) {
      const buffers = value === undefined ? [] : [value];
      await wake(parseUri(target.uri)?.peer);
      const context = `${target.verb} ${target.uri}`;
      return valueOf(await bus.ask(kernelContract.requestAsUser, target, { buffers }), context);
    },
    async serve(description, listener) {
      await joined();
      const service = { ...description, listener: boundedListener(listener, host.clock) };
      const reply = await host.bus().ask(kernelContract.registerService, service);
      const { name } = valueOf(reply, 'The service could not be registered').body;
      registered.set(name, { ...service, name });
      return {
        name,
        async remove() {
          registered.delete(name);
          await bus.ask(kernelContract.removeService, { name });
        },
      };
    },
  };
}

/**
 * Limits a listener's pending requests. A handler that hangs holds its request only for as long as
 * the caller waits.
 */
function boundedListener(listener: RequestListener, clock: Clock): UserListener {
  const pending = new Semaphore(pendingRequestsMax, 0);
  return (request) =>
    pending.run(async () => {
      const reply = await new Promise<HandlerReply>((resolve, reject) => {
        const cancel = clock.after(request.timeoutMs, () =>
          reject(new FaultError('too-late', 'The handler did not reply in time.')),
        );
        void listener(request).then(resolve, reject).finally(cancel);
      });
      if ('code' in reply) throw new FaultError(reply.code, reply.message);
      return reply.value;
    });
}
