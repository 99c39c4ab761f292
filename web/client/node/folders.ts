// Locates Lull's config, cache and data folders on the user's machine.
import { homedir } from 'node:os';
import { join } from 'node:path';

export type Environment = Readonly<Record<string, string | undefined>>;

export const configFolder = (env: Environment): string =>
  join(env['XDG_CONFIG_HOME'] || env['APPDATA'] || join(homedir(), '.config'), 'lull');

export const cacheFolder = (env: Environment): string =>
  join(env['XDG_CACHE_HOME'] || env['LOCALAPPDATA'] || join(homedir(), '.cache'), 'lull');

export const dataFolder = (env: Environment): string =>
  join(env['XDG_DATA_HOME'] || env['LOCALAPPDATA'] || join(homedir(), '.local', 'share'), 'lull');

export const storesFolder = (env: Environment): string => join(dataFolder(env), 'stores');

export const statementsFolder = (env: Environment): string => join(dataFolder(env), 'statements');
