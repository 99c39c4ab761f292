// Tells from a server's settings whether other machines can reach it. Its clients cannot tell,
// because they may connect through localhost all the same.
import { isLoopbackHostname } from '../web/lib/is-loopback-hostname.ts';

interface Exposure {
  readonly host: string;
  readonly proxyHops: number;
  readonly origins: readonly string[];
}

export const isReachable = ({ host, proxyHops, origins }: Exposure): boolean =>
  !isLoopbackHostname(host.includes(':') ? `[${host}]` : host) ||
  proxyHops > 0 ||
  origins.some((origin) => !URL.canParse(origin) || !isLoopbackHostname(new URL(origin).hostname));
