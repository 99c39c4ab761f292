// Settings that help tabs in different networks to connect: ICE_SERVERS, STUN_PORT,
// STUN_PUBLIC_PORT, TURN_SERVERS, TURN_SECRET.
import * as v from 'valibot';
import type { StunOptions } from './stun-server.ts';
import type { TurnOptions } from './turn-credentials.ts';

type Environment = Readonly<Record<string, string | undefined>>;

const host = String.raw`(?:\[[\da-fA-F:.]+\]|[^\s:/?#@[\]]+)(?::\d{1,5})?`;
const stunUrl = new RegExp(`^stuns?:${host}$`);
const turnUrl = new RegExp(`^turns?:${host}(?:\\?transport=(?:udp|tcp))?$`, 'i');
const example = 'ICE_SERVERS=\'[{"urls":"stun:stun.example.org:3478"}]\'';

const urlOfIce = v.pipe(
  v.string(),
  v.maxLength(500),
  v.regex(/^(?:stuns?|turns?):\S+$/, 'urls must start with stun: or turn:'),
);
const shortText = v.pipe(v.string(), v.maxLength(500));
const iceServersSchema = v.pipe(
  v.array(
    v.strictObject({
      urls: v.union([urlOfIce, v.pipe(v.array(urlOfIce), v.maxLength(8))]),
      username: v.optional(shortText),
      credential: v.optional(shortText),
    }),
  ),
  v.maxLength(16),
);
type IceServer = v.InferOutput<typeof iceServersSchema>[number];

/**
 * Validates strictly, because one invalid entry stops browsers from connecting at all.
 * @throws Error with a one-line message for the user
 */
export function parseIceServers(text: string | undefined): readonly IceServer[] {
  if (!text) return [];
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error(`ICE_SERVERS is not valid JSON. Example: ${example}`);
  }
  const parsed = v.safeParse(iceServersSchema, value);
  if (!parsed.success)
    throw new Error(`ICE_SERVERS is not a valid list of ICE servers: ${parsed.issues[0].message}.`);
  for (const server of parsed.output) {
    const urls = [server.urls].flat();
    if (urls.length === 0)
      throw new Error(`ICE_SERVERS has an entry without urls. Example: ${example}`);
    for (const url of urls)
      validateUrl('ICE_SERVERS', url, url.startsWith('stun') ? stunUrl : turnUrl);
    const turn = urls.find((url) => url.startsWith('turn'));
    if (turn !== undefined && (!server.username || !server.credential))
      throw new Error(
        `ICE_SERVERS: ${turn} needs a username and a credential, or browsers cannot connect at all.`,
      );
  }
  return parsed.output;
}

function validateUrl(setting: string, url: string, pattern: RegExp): void {
  const port = Number(/:(\d+)(?:\?.*)?$/.exec(url)?.[1] ?? 1);
  if (pattern.test(url) && port >= 1 && port <= 65_535) return;
  const validUrl =
    pattern === stunUrl ? 'stun:stun.example.org:3478' : 'turn:turn.example.org:3478';
  throw new Error(`${setting}: browsers reject ${url}. Example of a valid URL: ${validUrl}`);
}

export function turnOptionsOf({ TURN_SERVERS, TURN_SECRET }: Environment): TurnOptions | null {
  if (!TURN_SERVERS && !TURN_SECRET) return null;
  if (!TURN_SERVERS || !TURN_SECRET)
    throw new Error(
      'A TURN server needs both TURN_SERVERS, such as turn:turn.example.org, and TURN_SECRET, its static-auth-secret.',
    );
  const urls = TURN_SERVERS.split(/[\s,]+/).filter((url) => url !== '');
  for (const url of urls) validateUrl('TURN_SERVERS', url, turnUrl);
  // Where UDP is blocked, TCP may still work, and a TURN server listens on both.
  return {
    urls: urls.flatMap((url) =>
      /^turn:[^?]+$/i.test(url) ? [url, `${url}?transport=tcp`] : [url],
    ),
    secret: TURN_SECRET,
  };
}

/**
 * @param httpHost the site's listen address. If it is loopback, a proxy may forward HTTP but not
 * UDP, so STUN listens on all addresses.
 */
export function stunOptionsOf(
  { STUN_PORT, STUN_PUBLIC_PORT }: Environment,
  httpHost: string,
  behindProxy: boolean,
): StunOptions | null {
  if (STUN_PORT === 'off') return null;
  const [port, publicPort] = [
    portOf('STUN_PORT', STUN_PORT),
    portOf('STUN_PUBLIC_PORT', STUN_PUBLIC_PORT),
  ];
  const isLocal = /^(?:localhost|127\..*|::1)$/.test(httpHost);
  if (isLocal && !behindProxy && port === null) return null;
  return { host: isLocal ? '::' : null, port, publicPort };
}

function portOf(name: string, text: string | undefined): number | null {
  if (!text) return null;
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port >= 1 && port <= 65_535) return port;
  const off = name === 'STUN_PORT' ? ', or "off"' : '';
  throw new Error(`${name} must be an integer from 1 to 65535${off}, not "${text}".`);
}
