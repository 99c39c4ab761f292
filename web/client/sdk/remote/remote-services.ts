// The backend of the services API over a port. Handlers stay in this page, and the site's frame
// forwards their requests.
import type { RequestListener, ServiceBackend } from '../services/service-backend.ts';
import type { PortCalls, PortListener } from './port-calls.ts';

export function remoteServices(call: <T>(...args: Parameters<PortCalls['call']>) => Promise<T>): {
  readonly backend: ServiceBackend;
  readonly answer: PortListener['request'];
} {
  /**
   * The listeners are keyed by the page's own number, because a request may arrive before the
   * service's name does.
   */
  const listeners = new Map<number, RequestListener>();
  let nextKey = 1;
  return {
    backend: {
      findPeers: () => call('findPeers', []),
      roster: (group) => call('roster', [group]),
      services: (peer) => call('services', [peer]),
      request: (target, value) => call('request', [target, value]),
      async serve(service, listener) {
        const key = nextKey++;
        listeners.set(key, listener);
        const remove = async () => {
          // The call fails only if the connection has ended, which removes the service too.
          await call('removeService', [key]).catch(() => undefined);
          listeners.delete(key);
        };
        try {
          return { name: await call<string>('serve', [key, service]), remove };
        } catch (error) {
          listeners.delete(key);
          throw error;
        }
      },
    },
    answer: async (key, request) =>
      listeners.get(key)?.(request) ?? { code: 'unreachable', message: 'The service has ended.' },
  };
}
