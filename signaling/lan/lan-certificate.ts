// The certificate for a site on a local network, where no public authority certifies
// addresses. It is saved, so that a browser that has accepted it does not warn again.
import { X509Certificate } from 'node:crypto';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { readFileIfExists } from '../operator/operator-files.ts';
import { makePrivateFolder, writeFileAtomically } from '../owned-files.ts';

const dayMs = 24 * 3_600_000;
const validMs = 365 * dayMs;
/**
 * Renew early, so that the certificate does not run out in the middle of a lesson or a week of
 * school.
 */
const renewMs = 30 * dayMs;
/** The clocks of phones and old laptops are sometimes slow. */
const backdateMs = dayMs;
/**
 * Someone who teaches in two buildings has two addresses. Both stay in the certificate, so that
 * moving between them does not renew it.
 */
const addressesMax = 16;

/** Certificate chain and key in one PEM text, which Node accepts for both. */
export interface LanCertificate {
  readonly pem: string;
  /**
   * Why the certificate could not be saved, so that browsers will warn again after the next start;
   * '' if it was saved.
   */
  readonly error: string;
}

export const defaultCertificateFile = (env: Readonly<Record<string, string | undefined>>): string =>
  join(
    env.XDG_CONFIG_HOME || env.APPDATA || join(homedir(), '.config'),
    'lull',
    'lan-certificate.pem',
  );

/**
 * The certificate in `file` if it is still valid for all `addresses`; otherwise a new one, which
 * replaces it.
 */
export async function loadOrCreateLanCertificate(
  file: string,
  addresses: readonly string[],
  now: number,
  withAuthority = false,
): Promise<LanCertificate> {
  const saved = await readFileIfExists(file).catch(() => undefined);
  const before = saved === undefined ? undefined : parseCertificate(saved);
  if (
    saved !== undefined &&
    before !== undefined &&
    isValidFor(before, addresses, now) &&
    (authorityOf(saved) !== undefined) === withAuthority
  )
    return { pem: saved, error: '' };
  const previousAddresses = [
    ...(before?.subjectAltName ?? '').matchAll(/IP Address:([\d.]+)/g),
  ].map(([, address]) => address!);
  // Loaded only when it is needed.
  const { issueCertificate } = await import('./issue-certificate.ts');
  const pem = await issueCertificate(
    [...new Set([...addresses, ...previousAddresses])].slice(0, addressesMax),
    { notBefore: new Date(now - backdateMs), notAfter: new Date(now + validMs) },
    withAuthority,
  );
  try {
    makePrivateFolder(dirname(file));
    await writeFileAtomically(file, pem, 0o600);
    return { pem, error: '' };
  } catch (error) {
    return {
      pem,
      error: `Could not save the certificate to ${file} (${(error as Error).message}). Browsers will warn again after a restart.`,
    };
  }
}

/** undefined if the text has no certificate or no key. */
function parseCertificate(pem: string): X509Certificate | undefined {
  try {
    return pem.includes('PRIVATE KEY') ? new X509Certificate(pem) : undefined;
  } catch {
    return undefined;
  }
}

const isValidFor = (
  certificate: X509Certificate,
  addresses: readonly string[],
  now: number,
): boolean =>
  Date.parse(certificate.validFrom) <= now &&
  Date.parse(certificate.validTo) - renewMs > now &&
  addresses.every((address) => certificate.checkIP(address) !== undefined);

/** The CA's certificate alone. Undefined for a self-signed certificate. */
export const authorityOf = (pem: string): string | undefined =>
  pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n/g)?.[1];
