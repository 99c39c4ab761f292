// Checks the way to a site: its certificate and redirect, or why it cannot be opened.
import { sendThrough } from '../../../../signaling/http/outbound-proxy.ts';
import type { SiteAddress } from '../site.ts';
import { failed, passed, warning, type Finding } from './finding.ts';
import { isLoopback, type SiteFacts } from './inspect-site.ts';

const warnBeforeMsMax = 14 * 86_400_000;
/** Renewal is usually due when a third of the lifetime is left, which may be only hours. */
const warnBeforeShare = 1 / 6;
const redirectMsMax = 3_000;

const renew = 'Renew the certificate, and check why that was not automatic.';
const useFullChain =
  'Serve the full chain (fullchain.pem). For a private authority, set NODE_EXTRA_CA_CERTS to its certificate here.';
const usePublicCertificate = 'For visitors from the internet, use a public certificate.';
const checkName = "Check the address, and the host name's DNS records.";
const remedies: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: renew,
  CERT_NOT_YET_VALID: "Check this machine's clock.",
  ERR_TLS_CERT_ALTNAME_INVALID: 'Use a name that the certificate lists, or get one for this name.',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: useFullChain,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: useFullChain,
  DEPTH_ZERO_SELF_SIGNED_CERT: usePublicCertificate,
  EPROTO: 'This port does not serve https. Put a proxy in front, or set TLS_CERT and TLS_KEY.',
  ENOTFOUND: checkName,
  EAI_AGAIN: checkName,
  ABORT_ERR: "Check the address, and open the site's TCP port in its firewall.",
  ECONNREFUSED:
    'If it is running, check its proxy and port. Without HOST, it listens only on loopback.',
};

/** @param error as thrown by `openSite` */
export function explainUnreachable({ message, cause }: Error): Finding {
  const { code = '', status = 0 } = (cause ?? {}) as { code?: string; status?: number };
  return failed(message, remedies[code] ?? remedyForStatus(status));
}

function remedyForStatus(status: number): string {
  if (status >= 500)
    return "Start the server, and check that the proxy forwards to the server's port.";
  if (status >= 300 && status < 400)
    return 'Use the final address, because programs follow no redirect. If it is a login page, exempt the site from it.';
  return 'Check the address. Lull needs a host name of its own, with every path forwarded and no login.';
}

export async function checkHttps(
  { address, certificate }: Pick<SiteFacts, 'address' | 'certificate'>,
  nowMs = Date.now(),
): Promise<Finding> {
  if (address.origin.startsWith('http:'))
    return isLoopback(address)
      ? passed('Not needed on this machine. Browsers on other machines need it.')
      : failed(
          'The site uses http, on which browsers do not run Lull.',
          'Start it with --public behind a proxy or tunnel, or with --lan, and use the https address.',
        );
  if (certificate === undefined) return passed('The certificate is valid.');
  const [from, to] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
  const until = `${new Date(to).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
  if (to - nowMs < Math.min(warnBeforeMsMax, warnBeforeShare * (to - from)))
    return warning(`The certificate expires on ${until}.`, renew);
  if (address.certificate !== undefined)
    return warning(
      `The certificate is self-signed, so browsers warn of it. It is valid until ${until}.`,
      usePublicCertificate,
    );
  if (await servesPlainHttp(address))
    return warning(
      'The http address does not redirect to https, and browsers do not run Lull there.',
      'Make the proxy redirect http to https.',
    );
  return passed(`The certificate is valid until ${until}.`);
}

/** A closed port is harmless, because browsers then try https. */
async function servesPlainHttp({ origin, proxy }: SiteAddress): Promise<boolean> {
  try {
    const response = await sendThrough(proxy, new URL(origin.replace('https:', 'http:')), {
      signal: AbortSignal.timeout(redirectMsMax),
    });
    response.destroy();
    return response.statusCode === 200;
  } catch {
    return false;
  }
}
