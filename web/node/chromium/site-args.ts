import { createHash, X509Certificate } from 'node:crypto';
import type { SiteAddress } from '../site.ts';

/** Chromium's switches for a site: it trusts the certificate that the user trusts, and connects on a machine that is offline. */
export function argsFor({ certificate }: SiteAddress): string[] {
  const args = ['--allow-loopback-in-peer-connection'];
  if (certificate === undefined) return args;
  const publicKey = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' });
  return [...args, `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`];
}
