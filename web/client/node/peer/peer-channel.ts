// Serves the API from a peer in this process. Messages pass by reference, because Node cannot clone
// a file that is on disk.
import type { Bus } from '../../../platform/service.ts';
import { settleUsage } from '../../sdk/status/usage.ts';
import { EmbedHost } from '../../embed/host.ts';
import type { Port } from '../../sdk/remote/port-calls.ts';
import { PortEvents, type Channel } from '../channel.ts';
import type { KernelHost } from '../../sdk/host/kernel-host.ts';
import type { LocalLull } from '../../sdk/jobs/job-feed.ts';
import { lazyAnalyzer } from '../../sdk/functions/lazy-analyzer.ts';

/**
 * Rate limits protect a user's browser from an untrusted embedding page. Here both ends belong to
 * the user.
 */
const unlimited = { perSecond: 1e9, burst: 1e9 };

function portPair(): [Port, Port] {
  const [a, b] = [new PortEvents(), new PortEvents()];
  const end = (here: PortEvents, there: PortEvents): Port => ({
    postMessage: (message) => queueMicrotask(() => there.emit('message', message)),
    addEventListener: here.addEventListener,
    start: () => undefined,
    close: () => queueMicrotask(() => there.emit('close')),
  });
  return [end(a, b), end(b, a)];
}

export function openPeerChannel(
  peer: { readonly lull: LocalLull; readonly kernel: KernelHost; stop(): Promise<void> },
  identity: string,
): Channel {
  const [port, hostPort] = portPair();
  const host = new EmbedHost({
    analyze: lazyAnalyzer,
    lull: peer.lull,
    port: hostPort,
    kernel: peer.kernel,
    exportIdentity: () => Promise.resolve(identity),
    kept: true,
    readsAnyJob: true,
    allowances: { messages: unlimited, calls: unlimited, costly: unlimited },
  });
  let bus: Bus | undefined;
  peer.kernel.onKernel((started) => (bus = started));
  return {
    port,
    async close() {
      host.stop();
      if (bus !== undefined) await settleUsage(bus);
      await peer.stop();
    },
  };
}
