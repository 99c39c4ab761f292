// The folder and the identity of `lull start`. Neither depends on the public address, which a
// tunnel may change on every start.
import { networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { lanAddresses } from '../../../signaling/lan/lan-address.ts';
import { dataFolder, storesFolder, type Environment } from '../../client/node/folders.ts';
import { findNetworkFolder } from '../../client/node/network-folder.ts';
import { SecretFile } from '../../client/node/secret-file.ts';
import { signHostnames, type SiteIdentity } from '../../client/node/site-identity.ts';
import { parseSiteUrl } from '../../client/node/site.ts';
import { isRunning } from '../../client/node/store/store-process.ts';
import type { ServeCommand } from '../commands/site.ts';

const siteKeyIn = (folder: string) => new SecretFile(join(folder, 'site.key'), 'site key');

/** Undefined if its key cannot be stored, since a site must also run on a read-only disk. */
export async function siteIdentity(
  { lan, publicUrl, store }: ServeCommand,
  env: Environment,
): Promise<SiteIdentity | undefined> {
  const file = siteKeyIn(store?.directory ?? dataFolder(env));
  const secret = await file.readOrCreate().catch(() => undefined);
  if (secret === undefined) return undefined;
  return signHostnames(secret, [
    'localhost',
    '127.0.0.1',
    '[::1]',
    ...(publicUrl === undefined ? [] : [new URL(publicUrl).hostname]),
    ...(lan ? lanAddresses(networkInterfaces()).map(({ address }) => address) : []),
  ]);
}

/** Gives a default folder its copy of the site's key, so that backups have it. Never rejects. */
export async function copySiteKey(folder: string, env: Environment): Promise<void> {
  await siteKeyIn(dataFolder(env))
    .read()
    .then((secret) => siteKeyIn(folder).readOrCreate(Buffer.from(secret, 'hex')))
    .catch(() => undefined);
}

export async function siteFolder(
  requested: string | undefined,
  localUrl: string,
  siteId: string | undefined,
  env: Environment,
): Promise<string> {
  return resolve(
    requested ??
      (await findNetworkFolder(storesFolder(env), parseSiteUrl(localUrl), siteId, isRunning)),
  );
}
