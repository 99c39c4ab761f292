// Loads the site's configuration before the kernel starts: ICE servers, operator, rates and the
// boot document.
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { KeyFingerprint } from '../../lib/identity/rotatable-key.ts';
import { publicNetwork } from '../../lib/identity/network-key-derivation.ts';
import type { IdentityId } from '../../lib/ids.ts';
import { isLoopbackHostname } from '../../lib/is-loopback-hostname.ts';
import { identityIdSchema } from '../../protocol/schemas.ts';
import { thisPagesSite, type SiteAccess } from './site-access.ts';
import * as v from 'valibot';
import {
  billingSchema,
  flatBilling,
  ratesSchema,
  type Billing,
} from '../../protocol/operator/price-schema.ts';
import {
  siteDescriptionSchema,
  type SiteDescription,
} from '../../protocol/operator/site-description.ts';

const configSchema = v.object({
  siteVersion: v.string(),
  protocol: v.optional(v.string(), ''),
  operator: v.optional(v.nullable(identityIdSchema), null),
  iceServers: v.array(
    v.object({
      urls: v.union([v.string(), v.array(v.string())]),
      username: v.optional(v.string()),
      credential: v.optional(v.string()),
    }),
  ),
  /** The UDP port on the page's own host at which the server answers STUN. */
  stunPort: v.optional(v.nullable(v.number()), null),
  /** Whether /turn.json has credentials for a TURN server. */
  turn: v.optional(v.boolean(), false),
  relay: v.optional(v.boolean(), false),
  sharesEngines: v.optional(v.boolean(), false),
  isPrivate: v.optional(v.boolean(), false),
  isReachable: v.optional(v.boolean(), false),
  tunnelOrigin: v.nullish(v.string(), null),
  rates: v.fallback(v.nullable(ratesSchema), null),
  billing: v.fallback(v.nullable(billingSchema), null),
  fingerprint: v.nullish(v.string(), null),
  description: v.fallback(v.nullable(siteDescriptionSchema), null),
  invite: v.fallback(v.nullable(v.object({ lineage: v.string(), key: v.string() })), null),
});

export interface Site {
  readonly siteVersion: string;
  /** '' if the server is too old to report it. */
  readonly protocol: string;
  /** The public key of the site's operator; null if it has none. */
  readonly operator: IdentityId | null;
  readonly iceServers: RTCIceServer[];
  readonly turn: boolean;
  readonly billing: Billing;
  readonly description: SiteDescription | null;
  /** Of the site's certificate, if that is self-signed. */
  readonly fingerprint: string | null;
  /** Whether there is a TURN server at all: under /turn.json, or among `iceServers`. */
  readonly hasTurn: boolean;
  /** Whether the server itself relays. */
  readonly relay: boolean;
  /** Whether donors get engines from each other, to spare the site's uplink. */
  readonly sharesEngines: boolean;
  /** This is derived from the key of a private site. */
  readonly invite: KeyFingerprint | null;
  /** Whether it admits only the network of that key. */
  readonly isPrivate: boolean;
  /** Whether other machines can reach it. */
  readonly isReachable: boolean;
  /** The present public address of `lull share`. */
  readonly tunnelOrigin: string | null;
  readonly bootDocument: string;
}

/** Whether anyone may join as a donor, so that jobs are checked unless they say otherwise. */
export const hasStrangers = ({ isReachable }: Site, network: string): boolean =>
  isReachable && network === publicNetwork;

const billingMsMax = 3_000;
const lastChangeIn = ({ rateHistory }: Billing) => rateHistory.at(-1)?.since ?? 0;

/** A page outlives restarts of its server, so this asks each time. Offline, the last answer stands. */
export function billingLoader(
  { billing }: Site,
  { fetch }: SiteAccess = thisPagesSite(),
): () => Promise<Billing> {
  return async () => {
    const config = await fetch('/config.json', { signal: AbortSignal.timeout(billingMsMax) })
      .then((response): Promise<unknown> => response.json())
      .catch(() => undefined);
    const parsed = v.safeParse(v.object({ billing: billingSchema }), config);
    // The service worker may answer with an old copy.
    if (parsed.success && lastChangeIn(parsed.output.billing) >= lastChangeIn(billing))
      ({ billing } = parsed.output);
    return billing;
  };
}

/** Faults: 'unreachable' and 'malformed', with a message for the user. */
export async function loadSite(
  { url, fetch }: SiteAccess = thisPagesSite(),
): Promise<Outcome<Site>> {
  try {
    // Requested exactly as the page's HTML preloads them (web/dev/build/preload-plugin.ts). The
    // server's headers already prevent caching.
    const [config, boot] = await Promise.all([fetch('/config.json'), fetch('/boot.xml')]);
    if (!config.ok || !boot.ok)
      return failure(
        'unreachable',
        `The server responded with status ${config.ok ? boot.status : config.status}. Try again in a moment.`,
      );
    const parsed = v.safeParse(configSchema, await config.json());
    if (!parsed.success)
      return failure(
        'malformed',
        'The server sent a configuration that this page does not understand. Reload the page.',
      );
    const iceServers = parsed.output.iceServers.map(({ urls, username, credential }) => ({
      urls,
      ...(username !== undefined && { username }),
      ...(credential !== undefined && { credential }),
    }));
    const { siteVersion, protocol, operator, stunPort, turn, rates, fingerprint } = parsed.output;
    const own = stunPort === null ? [] : [{ urls: `stun:${url.hostname}:${stunPort}` }];
    const hasTurn =
      turn || iceServers.flatMap(({ urls }) => urls).some((url) => url.startsWith('turn'));
    return success({
      siteVersion,
      protocol,
      operator,
      iceServers: [...own, ...iceServers],
      turn,
      hasTurn,
      relay: parsed.output.relay,
      sharesEngines: parsed.output.sharesEngines,
      billing: parsed.output.billing ?? flatBilling(rates),
      fingerprint,
      description: parsed.output.description,
      invite: parsed.output.invite,
      isPrivate: parsed.output.isPrivate,
      // The server may not know of a proxy or tunnel in front of it.
      isReachable: parsed.output.isReachable || !isLoopbackHostname(url.hostname),
      tunnelOrigin: parsed.output.tunnelOrigin,
      bootDocument: await boot.text(),
    });
  } catch {
    return failure(
      'unreachable',
      'The server cannot be reached. Check your connection, then reload the page.',
    );
  }
}
