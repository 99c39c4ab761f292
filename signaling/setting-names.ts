// The names and meanings of the server's settings, which are environment variables.
import { unknownNamesIn } from '../web/lib/unknown-names.ts';
import { defaultServerLimits as limits } from './limits.ts';

/** Without these, the site has no encryption, or no access list and deny list. */
const protective = ['TLS_CERT', 'TLS_KEY', 'OPERATOR_DIRECTORY'];

/** docs/operating/settings.md is generated from this table. */
export const settingHelp: Readonly<Record<string, string>> = {
  PORT: 'The port to listen on, as `--port`. Default: 8787.',
  HOST: 'The address to listen on; `::` for all. Default: loopback only.',
  SITE_NAME: 'The name that donors see before they agree.',
  SITE_PURPOSE: 'What the site computes, shown with its name.',
  SITE_CONTACT: 'How donors reach you.',
  TLS_CERT: 'The PEM certificate for https, reread every minute.',
  TLS_KEY: 'Its PEM key.',
  TRUST_PROXY: 'How many proxies append to `X-Forwarded-For`. Default: 0.',
  LAN_CA: 'With `--lan`, `1` creates a certificate that iOS can install.',
  ORIGINS: 'Other origins of the site behind a proxy, comma-separated.',
  REDIS_URL: 'Connects several servers.',
  REGION: "Any name for this server's region.",
  RATES: 'Prices for usage statements, as JSON.',
  STUN_PORT: 'The UDP port for STUN, or `off`. Default: `PORT`; off on loopback without a proxy.',
  STUN_PUBLIC_PORT: 'The external port, if a router maps it to `STUN_PORT`.',
  RELAY_GIB_PER_DAY: `The relay's quota in whole GiB; 0 is off. Default: ${limits.relayBytesPerDayMax / 2 ** 30}, or no quota with \`--lan\`.`,
  TURN_SERVERS: "Your TURN server's addresses, comma-separated.",
  TURN_SECRET: 'Its `static-auth-secret`.',
  ICE_SERVERS: "More STUN and TURN servers, as WebRTC's JSON list.",
  GROUP_PEERS_MAX: `Tabs per group. Default and maximum: ${limits.groupPeersMax}.`,
  MERGE_AFTER_SECONDS: `How long two groups stay small before they merge. Default: ${limits.mergeAfterMs / 1_000}.`,
  SOCKETS_MAX: `WebSockets in total; a tab uses two. Default: ${limits.socketsMax}.`,
  SOCKETS_PER_ADDRESS_MAX: `WebSockets from one address, such as a school's router. Default: ${limits.socketsPerAddressMax}.`,
  OPERATOR_DIRECTORY: 'The folder of your key, the signed lists and the reports.',
  PREVIOUS_SITES: 'A folder of earlier copies of `dist/site`. Default: `dist/previous`.',
  PYTHON_PACKAGES: 'A folder of Python wheels to serve.',
  PYTHON_MIRROR: 'The source of other Python packages, or `off`. Default: `cdn.jsdelivr.net`.',
  REGISTRY_NPM: "The source of the form's npm packages, or `off`. Default: `registry.npmjs.org`.",
  REGISTRY_PYPI: "The source of the form's pure Python packages, or `off`. Default: `pypi.org`.",
  REGISTRY_PUBLIC: '`1` lets a public site pass on the packages of both.',
  REGISTRY_GIB_PER_DAY: `A public site's quota for them. Default: ${limits.registryBytesPerDayMax / 2 ** 30}.`,
  REGISTRY_CACHE_GIB: `The size of their cache. Default: ${limits.registryCacheBytesMax / 2 ** 30}.`,
  SHARE_ENGINES: 'For a slow uplink, `1` lets donors get Python from each other.',
  CACHE_DIRECTORY: 'The download cache. Default: `~/.cache/lull`.',
  BOOT_DOCUMENT: 'A file to serve as `/boot.xml`, such as one with the SOAP binding.',
  SITE_DIRECTORY: 'The built site. Default: `dist/site`.',
};

export const settingNames = Object.keys(settingHelp);

/** @throws Error if a misspelt setting would expose the site */
export function checkSettingNames(environment: object, warn: (message: string) => void): void {
  const rules = { known: settingNames, protective, noun: 'setting', isShared: true };
  for (const { message, exposes } of unknownNamesIn(environment, rules)) {
    if (exposes) throw new Error(message);
    warn(message);
  }
}
