// Checks that no proxy adds a Content-Security-Policy under which donors' sandboxes cannot start.
import { sendThrough } from '../../../../signaling/http/outbound-proxy.ts';
import { messageOf } from '../../sdk/errors.ts';
import { trustOptions, type SiteAddress } from '../site.ts';
import { failed, passed, skipped, type Finding } from './finding.ts';
import { responseMsMax } from './inspect-site.ts';

const ownDirective = 'sandbox allow-scripts';
const blocksSandbox = /(?:default|script|worker|child)-src|frame-ancestors 'none'/;

export async function checkHeaders(address: SiteAddress): Promise<Finding> {
  let policies: string;
  try {
    const response = await sendThrough(address.proxy, new URL('/sandbox.html', address.origin), {
      ...trustOptions(address),
      signal: AbortSignal.timeout(responseMsMax),
    });
    const { statusCode, headers } = response.destroy();
    if (statusCode !== 200) return skipped(`/sandbox.html responds with status ${statusCode}.`);
    policies = String(headers['content-security-policy'] ?? '');
  } catch (error) {
    return skipped(messageOf(error));
  }
  // Browsers enforce every policy of the list.
  const added = policies
    .split(',')
    .find((policy) => !policy.includes(ownDirective) && blocksSandbox.test(policy));
  return added === undefined
    ? passed("No added policy blocks donors' sandboxes.")
    : failed(
        `Donors cannot run jobs under the added Content-Security-Policy "${added.trim()}".`,
        'Remove that header from the proxy. The server sends a strict one for each page.',
      );
}
