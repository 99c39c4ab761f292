// Decides whether to trust a site with a self-signed certificate, such as that of
// `lull start --lan`.
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { TLSSocket } from 'node:tls';
import { sendThrough } from '../../../signaling/http/outbound-proxy.ts';
import { defaultCertificateFile } from '../../../signaling/lan/lan-certificate.ts';
import { LullError } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';
import type { SiteAddress } from './site.ts';

const handshakeMsMax = 10_000;

const fingerprintOf = ({ fingerprint256 }: X509Certificate) => normalised(fingerprint256);
const normalised = (fingerprint: string) => fingerprint.replaceAll(':', '').toLowerCase();

/**
 * The site's certificate in PEM, if `pinned` is its SHA-256 fingerprint, or if this user's own
 * `lull start --lan` created it.
 * @throws LullError 'unreachable' otherwise
 */
export async function trustedCertificate(
  { origin, proxy }: SiteAddress,
  pinned: string | undefined,
  env: Environment,
): Promise<string> {
  const presented = await fetchCertificate(new URL(origin), proxy);
  const own = await readFile(defaultCertificateFile(env))
    .then((pem) => fingerprintOf(new X509Certificate(pem)))
    .catch(() => undefined);
  if (fingerprintOf(presented) === (pinned === undefined ? own : normalised(pinned)))
    return anchorsOf(presented).join('\n');
  throw new LullError(
    'unreachable',
    pinned === undefined
      ? `${origin} has a self-signed certificate. To trust it, set LULL_CERTIFICATE to the fingerprint that "lull start --lan" printed, or NODE_EXTRA_CA_CERTS to your organisation's CA file.`
      : `The certificate of ${origin} does not match the fingerprint in LULL_CERTIFICATE.`,
    { cause: { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' } },
  );
}

/** Deno cannot trust a certificate without its issuer. */
function anchorsOf(certificate: X509Certificate): X509Certificate[] {
  const issuer = 'deno' in process.versions ? certificate.issuerCertificate : undefined;
  return issuer && certificate.verify(issuer.publicKey) ? [certificate, issuer] : [certificate];
}

/** The connection is unverified, so the response is discarded. */
async function fetchCertificate(url: URL, proxy: URL | undefined): Promise<X509Certificate> {
  const response = await sendThrough(proxy, url, {
    rejectUnauthorized: false,
    signal: AbortSignal.timeout(handshakeMsMax),
  });
  const certificate = (response.socket as TLSSocket).getPeerX509Certificate()!;
  response.destroy();
  return certificate;
}
