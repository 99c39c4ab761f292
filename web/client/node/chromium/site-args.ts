import { createHash, X509Certificate } from 'node:crypto';
import { isOffline } from '../offline.ts';
import type { SiteAddress } from '../site.ts';
import { ensureBrowser } from './browser.mjs';

/**
 * Chromium offers the loopback address only to pages that may use a microphone, so they are given a
 * fake one.
 * @throws Error for the headless shell, whose tabs would wait for ever for a connection
 */
function offlineArgs(): string[] {
  if (/headless[-_]shell(\.exe)?$/.test(ensureBrowser()))
    throw new Error(
      'The headless shell cannot use WebRTC without a network. Set CHROMIUM to a complete browser.',
    );
  return [
    '--allow-loopback-in-peer-connection',
    '--use-fake-ui-for-media-stream',
    '--use-fake-device-for-media-stream',
  ];
}

/**
 * Chromium's switches for a site: trust the certificate that the user trusts, and allow WebRTC on
 * an offline machine.
 */
export function chromiumArgsForSite({ certificate }: SiteAddress): string[] {
  const args = isOffline() ? offlineArgs() : [];
  if (certificate === undefined) return args;
  const publicKey = new X509Certificate(certificate).publicKey.export({
    type: 'spki',
    format: 'der',
  });
  return [
    ...args,
    `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`,
  ];
}
