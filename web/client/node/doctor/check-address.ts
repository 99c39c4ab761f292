// Checks that the server sees its visitors' addresses, on which all of its quotas depend.
import { isIPv4 } from 'node:net';
import { plural } from '../../../data/text/format.ts';
import { failed, passed, skipped, warning, type Finding } from './finding.ts';
import type { SiteFacts } from './inspect-site.ts';

/** Loopback, RFC 1918, carrier-grade NAT, and unique local IPv6; also as the server's /64 keys. */
const privateAddress =
  /^(?:(?:127|10|192\.168|172\.(?:1[6-9]|2\d|3[01])|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\.|::1$|0:0:0:0:|f[cd][\da-f]{2}:)/;

const appendIt = 'Make every proxy append to X-Forwarded-For, and set TRUST_PROXY to their number.';

export function checkAddress({
  health: { client },
  serverAddress,
  udp,
}: Pick<SiteFacts, 'health' | 'serverAddress' | 'udp'>): Finding {
  if (client === undefined) return skipped('The site does not report the address that it sees.');
  const { address, forwardedHops, trustedHops } = client;
  const hops = `X-Forwarded-For arrives with ${plural(forwardedHops, 'address', 'addresses')}, but TRUST_PROXY is ${trustedHops}`;
  if (forwardedHops > trustedHops)
    return failed(
      `${hops}, so all visitors share the quotas of ${address}.`,
      `Set TRUST_PROXY=${forwardedHops}, unless your own network's proxy adds an address.`,
    );
  if (forwardedHops < trustedHops)
    return failed(
      `${hops}, so visitors may share one quota, or forge their address.`,
      `${appendIt} If this request bypassed them, check the public address instead.`,
    );
  // A proxy that neither adds nor passes on an address shows only in the address itself.
  const own = udp.map(({ mappedAddress }) => mappedAddress).filter((one) => one !== undefined);
  const isPublic = (one: string | undefined) => one !== undefined && !privateAddress.test(one);
  const isAnother = isPublic(address)
    ? isIPv4(address) && own.some(isPublic) && !own.includes(address)
    : isPublic(serverAddress);
  return isAnother
    ? warning(
        `The server sees this machine as ${address}, which may be a proxy. All visitors would then share its quotas.`,
        appendIt,
      )
    : passed(`The server sees this machine as ${address}.`);
}
