// Finds out whether a public address leads to this site.
import * as v from 'valibot';
import type { Environment } from '../../client/node/folders.ts';
import { isOffline } from '../../client/node/offline.ts';
import { necessaryProxy } from '../../client/node/open-site.ts';
import { siteFetch } from '../../client/node/site.ts';
import { messageOf } from '../../client/sdk/errors.ts';
import type { ProbeResult } from './tunnel-keeper.ts';

const responseMsMax = 10_000;
const offlineCodes = new Set(['EAI_AGAIN', 'ENETUNREACH', 'ENETDOWN']);

/**
 * Checks whether `origin` leads to the site that the public `keyFingerprint` identifies. The
 * request has no secret, because `origin` may be anybody's. Never rejects.
 */
export async function probeTunnel(
  origin: string,
  keyFingerprint: string,
  env: Environment,
): Promise<ProbeResult> {
  try {
    const proxy = await necessaryProxy(new URL(origin), env);
    const response = await siteFetch({ origin, networkKey: null, proxy })('/config.json', {
      signal: AbortSignal.timeout(responseMsMax),
    });
    const config: unknown = await response.json().catch(() => undefined);
    if (v.is(v.object({ invite: v.object({ key: v.literal(keyFingerprint) }) }), config))
      return { kind: 'reached' };
    const reason = response.ok ? 'it leads to another site' : `status ${response.status}`;
    // A quick tunnel of Cloudflare limits the number of simultaneous requests.
    return { kind: response.status === 429 ? 'silent' : 'refused', reason };
  } catch (error) {
    const { code = '', name } = error as NodeJS.ErrnoException;
    const reason = /Abort|Timeout/.test(name) ? 'no response' : messageOf(error);
    return { kind: isOffline() || offlineCodes.has(code) ? 'offline' : 'silent', reason };
  }
}
