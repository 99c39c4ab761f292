// Keeps an https server's certificate in step with its files, which a tool such as certbot replaces.
import type { Server } from 'node:https';

const checkEveryMs = 60_000;

/** PEM texts. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

export interface TlsOptions extends Certificate {
  /** Absent if the certificate never changes. @throws Error with a one-line message for the user */
  readonly reread?: () => Certificate;
}

/** Runs until the server closes. Open connections are not affected. */
export function followRenewals(
  server: Server,
  { reread, ...first }: TlsOptions,
  onRenewed: (certificate: Certificate) => void,
  report: (message: string) => void,
): void {
  if (reread === undefined) return;
  let served: Certificate = first;
  let lastProblem = '';
  const check = () => {
    try {
      const found = reread();
      if (found.cert !== served.cert || found.key !== served.key) {
        server.setSecureContext(found);
        served = found;
        onRenewed(found);
      }
      lastProblem = '';
    } catch (error) {
      // For example, only one of the two files has been replaced so far.
      const { message } = error as Error;
      if (message !== lastProblem) report(`Keeping the current certificate: ${message}`);
      lastProblem = message;
    }
  };
  const timer = setInterval(check, checkEveryMs).unref();
  server.once('close', () => clearInterval(timer));
}
