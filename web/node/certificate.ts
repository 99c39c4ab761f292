// Decides whether to trust a site with a self-signed certificate, such as that of
// `lull start --lan`.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:tls';
import { defaultCertificateFile } from '../../signaling/lan/lan-certificate.ts';
import { LullError } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';

const handshakeMsMax = 10_000;

const fingerprintOf = ({ fingerprint256 }: X509Certificate) => normalised(fingerprint256);
const normalised = (fingerprint: string) => fingerprint.replaceAll(':', '').toLowerCase();

/**
 * The site's certificate in PEM, if `pinned` is its SHA-256 fingerprint, or if this user's own
 * `lull start --lan` created it.
 * @throws LullError 'unreachable' otherwise
 */
export async function trustedCertificate(
  origin: string,
  pinned: string | undefined,
  env: Environment,
): Promise<string> {
  const presented = await fetchCertificate(new URL(origin));
  const own = await readFile(defaultCertificateFile(env))
    .then((pem) => fingerprintOf(new X509Certificate(pem)))
    .catch(() => undefined);
  if (fingerprintOf(presented) === (pinned === undefined ? own : normalised(pinned)))
    return presented.toString();
  throw new LullError(
    'unreachable',
    pinned === undefined
      ? `${origin} has a self-signed certificate. To trust it, set LULL_CERTIFICATE to the fingerprint that "lull start --lan" printed.`
      : `The certificate of ${origin} does not match the fingerprint in LULL_CERTIFICATE.`,
  );
}

/** Nothing is sent over this connection. */
async function fetchCertificate({ hostname, port }: URL): Promise<X509Certificate> {
  const socket = connect({
    host: hostname.replaceAll(/[[\]]/g, ''),
    port: Number(port || 443),
    rejectUnauthorized: false,
  });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(handshakeMsMax) });
    return socket.getPeerX509Certificate()!;
  } finally {
    socket.destroy();
  }
}
