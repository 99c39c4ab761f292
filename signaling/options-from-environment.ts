// Reads the settings from the environment. An invalid one aborts startup with a one-line message.
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { officialPackagesUrl } from '../web/data/values/python/pyodide-lock-file.ts';
import { groupPeersMax } from '../web/protocol/limits.ts';
import { parseIceServers, stunOptionsOf, turnOptionsOf } from './webrtc/ice-settings.ts';
import { defaultServerLimits } from './limits.ts';
import type { ClusterBroker } from './cluster/server-cluster.ts';
import { proxyFor } from './http/outbound-proxy.ts';
import type { MirrorOptions } from './http/package-cache.ts';
import { redisBroker } from './cluster/redis-broker.ts';
import { registrySettingsOf } from './registry/registry-settings.ts';
import type { ServerOptions } from './server.ts';
import * as v from 'valibot';
import { ratesSchema, type Rates } from '../web/protocol/operator/price-schema.ts';
import type { SiteDescription } from '../web/protocol/operator/site-description.ts';
import { parseBootDocument, siteVocabulary } from '../web/protocol/boot-document.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** As good as no quota. */
export const relayGibPerDayMax = 1_000_000;

/** @throws Error with a one-line message for the user */
export function optionsFromEnvironment(
  environment: Environment,
  warn: (message: string) => void = () => undefined,
): Omit<ServerOptions, 'siteDirectory' | 'report'> {
  // By default only this machine can connect. Other machines need https anyway (TLS_CERT, TLS_KEY).
  const host = environment.HOST || '127.0.0.1';
  const proxyHops = proxyHopsOf(environment, warn);
  const socketsMax = integer(
    environment,
    'SOCKETS_MAX',
    defaultServerLimits.socketsMax,
    1,
    1_000_000,
  );
  const socketsPerAddressMax = integer(
    environment,
    'SOCKETS_PER_ADDRESS_MAX',
    defaultServerLimits.socketsPerAddressMax,
    1,
    1_000_000,
  );
  const mergeAfterSeconds = integer(
    environment,
    'MERGE_AFTER_SECONDS',
    defaultServerLimits.mergeAfterMs / 1_000,
    1,
    86_400,
  );
  const relayGibPerDay = integer(
    environment,
    'RELAY_GIB_PER_DAY',
    defaultServerLimits.relayBytesPerDayMax / 2 ** 30,
    0,
    relayGibPerDayMax,
  );
  const gibibytes = (name: string, defaultBytes: number) =>
    integer(environment, name, defaultBytes / 2 ** 30, 1, 1_000_000) * 2 ** 30;
  return {
    port: integer(environment, 'PORT', 8787, 0, 65_535),
    host,
    tls: tls(environment),
    iceServers: parseIceServers(environment.ICE_SERVERS),
    stun: stunOptionsOf(environment, host, proxyHops > 0),
    turn: turnOptionsOf(environment),
    proxyHops,
    origins: (environment.ORIGINS ?? '')
      .split(',')
      .map((origin) => origin.trim())
      .filter((origin) => origin !== ''),
    operatorDirectory: environment.OPERATOR_DIRECTORY || null,
    packagesDirectory: environment.PYTHON_PACKAGES || null,
    packagesMirror: packagesMirror(environment),
    registries: registrySettingsOf(environment, join(cacheOf(environment), 'registries')),
    ...(environment.SHARE_ENGINES === '1' && { sharesEngines: true }),
    broker: broker(environment),
    region: environment.REGION ?? '',
    bootDocument: bootDocument(environment),
    rates: rates(environment),
    description: description(environment),
    limits: {
      groupPeersMax: integer(environment, 'GROUP_PEERS_MAX', groupPeersMax, 1, groupPeersMax),
      mergeAfterMs: mergeAfterSeconds * 1_000,
      relayBytesPerDayMax: relayGibPerDay * 2 ** 30,
      registryCacheBytesMax: gibibytes(
        'REGISTRY_CACHE_GIB',
        defaultServerLimits.registryCacheBytesMax,
      ),
      registryBytesPerDayMax: gibibytes(
        'REGISTRY_GIB_PER_DAY',
        defaultServerLimits.registryBytesPerDayMax,
      ),
      socketsMax,
      socketsPerAddressMax,
      trackerKeysPerAddressMax:
        (defaultServerLimits.trackerKeysPerAddressMax * socketsPerAddressMax) /
        defaultServerLimits.socketsPerAddressMax,
      // HTTP requests use connections too.
      connectionsMax: 2 * socketsMax,
      connectionsPerAddressMax: 4 * socketsPerAddressMax,
    },
  };
}

function integer(
  environment: Environment,
  name: string,
  fallback: number,
  min: number,
  max: number,
): number {
  const text = environment[name];
  if (text === undefined || text === '') return fallback;
  const value = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= min && value <= max))
    throw new Error(`${name} must be an integer from ${min} to ${max}, not "${text}".`);
  return value;
}

/** Other values do not abort the start, because sites may be running with them. */
function proxyHopsOf({ TRUST_PROXY }: Environment, warn: (message: string) => void): number {
  if (!TRUST_PROXY) return 0;
  if (/^\d$/.test(TRUST_PROXY)) return Number(TRUST_PROXY);
  warn(`Ignoring TRUST_PROXY=${TRUST_PROXY}: it must be the number of proxies, such as 1.`);
  return 0;
}

const cacheOf = ({ CACHE_DIRECTORY, XDG_CACHE_HOME, LOCALAPPDATA }: Environment): string =>
  CACHE_DIRECTORY || join(XDG_CACHE_HOME || LOCALAPPDATA || join(homedir(), '.cache'), 'lull');

function packagesMirror(environment: Environment): MirrorOptions | null {
  const address = environment.PYTHON_MIRROR || officialPackagesUrl;
  if (address === 'off') return null;
  if (!/^https?:\/\/[^@?#]+$/.test(address) || !URL.canParse(address))
    throw new Error(
      'PYTHON_MIRROR must be "off", or the http(s) address of a folder of wheels, without a password or a query.',
    );
  return {
    url: address.replace(/\/?$/, '/'),
    cacheDirectory: join(cacheOf(environment), 'python-packages'),
    proxyFor: (url) => proxyFor(url, environment),
  };
}

function broker({ REDIS_URL }: Environment): ClusterBroker | null {
  if (!REDIS_URL) return null;
  try {
    return redisBroker(REDIS_URL);
  } catch {
    throw new Error('REDIS_URL must be an address such as redis://127.0.0.1:6379.');
  }
}

/** Checked here, because a mistake would stop every tab of the site. */
function bootDocument({ BOOT_DOCUMENT }: Environment): string | undefined {
  if (!BOOT_DOCUMENT) return undefined;
  const text = readText('BOOT_DOCUMENT', BOOT_DOCUMENT);
  const plan = parseBootDocument(text, siteVocabulary);
  if (!plan.ok) throw new Error(`BOOT_DOCUMENT: ${plan.fault.message}`);
  const missing = siteVocabulary.services.filter((name) => !plan.value.services.includes(name));
  if (missing.length > 0)
    throw new Error(`BOOT_DOCUMENT: these services must be listed too: ${missing.join(', ')}.`);
  return text;
}

function rates({ RATES }: Environment): Rates | undefined {
  if (!RATES) return undefined;
  try {
    return v.parse(ratesSchema, JSON.parse(RATES));
  } catch {
    throw new Error(
      `RATES must be JSON such as {"unit":"EUR","cpuHour":0.04}, with only these fields: ${Object.keys(ratesSchema.entries).join(', ')}.`,
    );
  }
}

function description(environment: Environment): SiteDescription | undefined {
  const text = (name: string, charsMax: number) => {
    const value = environment[name]?.trim() ?? '';
    if (value.length > charsMax)
      throw new Error(`${name} may have at most ${charsMax} characters.`);
    return value;
  };
  const name = text('SITE_NAME', 100);
  const purpose = text('SITE_PURPOSE', 500);
  const contact = text('SITE_CONTACT', 200);
  return name || purpose || contact ? { name, purpose, contact } : undefined;
}

function tls({ TLS_CERT, TLS_KEY }: Environment): ServerOptions['tls'] {
  if (!TLS_CERT && !TLS_KEY) return null;
  if (!TLS_CERT || !TLS_KEY)
    throw new Error('HTTPS requires both TLS_CERT and TLS_KEY, each the path of a PEM file.');
  const read = () => ({ cert: readText('TLS_CERT', TLS_CERT), key: readText('TLS_KEY', TLS_KEY) });
  return { ...read(), reread: read };
}

function readText(name: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new Error(
      `${name}: cannot read ${path} (${(error as NodeJS.ErrnoException).code ?? 'unknown'}).`,
    );
  }
}
