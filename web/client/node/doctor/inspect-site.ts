// Collects what several checks need: the server's report on itself and on this request, the
// connection that carried it, and the responses of the site's STUN and TURN servers.
import type { X509Certificate } from 'node:crypto';
import { json } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import * as v from 'valibot';
import { sendThrough, hostOf } from '../../../../signaling/http/outbound-proxy.ts';
import { iceUrlsOf, type OpenedSite } from '../open-site.ts';
import { memberHeaders, trustOptions, type SiteAddress } from '../site.ts';
import { probeOverUdp, type UdpProbe } from '../udp-probe.ts';

/** For any one exchange with the site. */
export const responseMsMax = 10_000;

const healthSchema = v.partial(
  v.object({
    version: v.string(),
    stores: v.record(v.string(), v.string()),
    relayQuotaBytes: v.number(),
    client: v.object({ address: v.string(), forwardedHops: v.number(), trustedHops: v.number() }),
  }),
);

export interface SiteFacts extends OpenedSite {
  /** Empty if /health is unavailable. */
  readonly health: v.InferOutput<typeof healthSchema>;
  readonly certificate?: Pick<X509Certificate, 'validFrom' | 'validTo'> | undefined;
  /** The IP address that responded; undefined through an outbound proxy. */
  readonly serverAddress?: string | undefined;
  readonly udp: readonly UdpProbe[];
}

export const isLoopback = ({ origin }: SiteAddress): boolean =>
  /^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|::1)$/.test(hostOf(new URL(origin)));

/** Never rejects. */
export async function inspectSite(opened: OpenedSite): Promise<SiteFacts> {
  const [response, udp] = await Promise.all([
    requestHealth(opened.address).catch(() => ({ health: {} })),
    iceUrlsOf(opened).then((urls) => probeOverUdp(urls, { waitsForAll: true })),
  ]);
  return { ...opened, ...response, udp };
}

async function requestHealth(address: SiteAddress) {
  const response = await sendThrough(address.proxy, new URL('/health', address.origin), {
    ...trustOptions(address),
    headers: await memberHeaders(address),
    signal: AbortSignal.timeout(responseMsMax),
  });
  const { socket } = response;
  return {
    certificate: socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined,
    serverAddress: address.proxy === undefined ? socket.remoteAddress : undefined,
    health: v.parse(v.fallback(healthSchema, {}), await json(response).catch(() => undefined)),
  };
}
