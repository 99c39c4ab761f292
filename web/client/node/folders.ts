// Locates Lull's config, cache and data folders on the user's machine.
import { createHash } from 'node:crypto';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { SiteAddress } from './site.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export const configFolder = (env: Environment): string =>
  join(env['XDG_CONFIG_HOME'] || env['APPDATA'] || join(homedir(), '.config'), 'lull');

export const cacheFolder = (env: Environment): string =>
  join(env['XDG_CACHE_HOME'] || env['LOCALAPPDATA'] || join(homedir(), '.cache'), 'lull');

export const dataFolder = (env: Environment): string =>
  join(env['XDG_DATA_HOME'] || env['LOCALAPPDATA'] || join(homedir(), '.local', 'share'), 'lull');

/** Each network has its own folder, so that a private network's data is never served to another. */
export function networkName({ origin, networkKey }: SiteAddress): string {
  const network =
    networkKey === null
      ? ''
      : `-${createHash('sha256').update(networkKey).digest('hex').slice(0, 12)}`;
  return new URL(origin).host.replaceAll(/[^\w.]/g, '-') + network;
}

export const networkFolder = (
  kind: 'stores' | 'donors',
  address: SiteAddress,
  env: Environment,
): string => join(dataFolder(env), kind, networkName(address));
