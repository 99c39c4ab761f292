// Trusts the authorities that this machine trusts, such as a campus's own or that of a proxy which
// inspects TLS. The Python client also asks for this in the environment, for Deno and older Nodes.
import tls from 'node:tls';

/** The certificate functions that `node:tls` has in Node 22.19 and later. */
interface CertificateStore {
  getCACertificates?(source: 'default' | 'system'): string[];
  setDefaultCACertificates?(certificates: string[]): void;
}

/**
 * Trusts the system's certificates. This affects the whole thread, so only commands call it, and
 * never the library.
 */
export function trustSystemCertificates(): void {
  const store = tls as CertificateStore;
  if ('deno' in process.versions || process.env['NODE_USE_SYSTEM_CA'] !== undefined) return;
  store.setDefaultCACertificates?.([
    ...store.getCACertificates!('default'),
    ...store.getCACertificates!('system'),
  ]);
}
