// Redis as the broker between the servers of one site. Only its publish and subscribe are used:
// nothing is stored in it.
import { createRequire } from 'node:module';
import type * as Redis from '@redis/client';
import { backoffMs } from '../../web/lib/async/backoff.ts';
import { defaultServerLimits } from '../limits.ts';
import type { ClusterBroker } from './server-cluster.ts';

const channel = 'lull v1';
/**
 * Three missed heartbeats: a silent Redis must be noticed before the other servers are presumed
 * dead.
 */
const silenceMs = defaultServerLimits.serverSilentMs * 0.6;

/**
 * Reconnects automatically.
 * @param url such as 'redis://10.0.0.5:6379'
 * @throws if the URL is invalid
 */
export function redisBroker(url: string): ClusterBroker {
  // Most sites have no Redis, and its client is slow to load.
  const { createClient } = createRequire(import.meta.url)('@redis/client') as typeof Redis;
  let client = createClient({
    url,
    disableOfflineQueue: true,
    socket: {
      connectTimeout: 5_000,
      reconnectStrategy: (tries) => backoffMs(tries + 1, 100, 2_000),
    },
  });
  let watchdog: NodeJS.Timeout | undefined;
  const channelOf = (server: string) => `${channel} ${server}`;
  return {
    start(self, { message, up, down }) {
      const failed = (error: Error) => down(error.message);
      const received = (text: string) => {
        watchdog?.refresh();
        message(text);
      };
      const connect = () => {
        client.on('connect', () => watchdog?.refresh());
        // Comes after each reconnection too.
        client.on(
          'ready',
          () => void client.subscribe([channel, channelOf(self)], received).then(up, failed),
        );
        client.on('error', failed);
        client.connect().catch(() => undefined); // Rejects only when the client is destroyed.
      };
      // A server receives its own heartbeats, so silence means a dead connection. A socket timeout
      // misses that: our writes reset it.
      watchdog = setInterval(() => {
        down(`no response for ${silenceMs / 1_000} s`);
        client.destroy();
        client = client.duplicate();
        connect();
      }, silenceMs).unref();
      connect();
    },
    publish(text, to) {
      client.publish(to === undefined ? channel : channelOf(to), text).catch(() => undefined);
    },
    close() {
      clearInterval(watchdog);
      client.destroy();
    },
  };
}
