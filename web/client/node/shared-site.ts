// Lets commands and scripts find this user's running `lull share`, through a file in the settings
// folder. web/python/lull/_transport/shared_site.py reads the same file.
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import * as v from 'valibot';
import { hostOf } from '../../../signaling/http/outbound-proxy.ts';
import { makePrivateFolder, writeFileAtomically } from '../../../signaling/owned-files.ts';
import { configFolder, type Environment } from './folders.ts';

const sharedSiteSchema = v.object({
  /** The invite link at this machine's own address, which no change of the tunnel affects. */
  link: v.pipe(v.string(), v.url()),
  /** The fingerprint of a self-signed certificate. */
  certificate: v.optional(v.string()),
});
export type SharedSite = v.InferOutput<typeof sharedSiteSchema>;

const connectMsMax = 2_000;

export const sharedSiteFile = (env: Environment): string =>
  join(configFolder(env), 'shared-site.json');

/** Writes the file that names the site, and returns the function that removes it. */
export async function advertiseSharedSite(
  site: SharedSite,
  env: Environment,
): Promise<() => Promise<void>> {
  makePrivateFolder(configFolder(env));
  await writeFileAtomically(sharedSiteFile(env), JSON.stringify(site), 0o600);
  return () => rm(sharedSiteFile(env), { force: true });
}

/**
 * Finds the running site. A killed `lull share` leaves its file, so the file counts only while its
 * port is open.
 */
export async function findSharedSite(env: Environment): Promise<SharedSite | undefined> {
  const site = await readFile(sharedSiteFile(env), 'utf8')
    .then((text) => v.parse(sharedSiteSchema, JSON.parse(text)))
    .catch(() => undefined);
  if (site === undefined) return undefined;
  const url = new URL(site.link);
  const socket = connect(Number(url.port || (url.protocol === 'https:' ? 443 : 80)), hostOf(url));
  return once(socket, 'connect', { signal: AbortSignal.timeout(connectMsMax) })
    .then(
      () => site,
      () => undefined,
    )
    .finally(() => socket.destroy());
}

export const sharedSiteNotice = ({ link }: SharedSite): string =>
  `Using the site of "lull share" at ${new URL(link).origin}.`;
