// Implements `lull store`: runs a store node until interrupted.
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { protocolVersion } from '../../kernel/limits.ts';
import { networkFolder } from '../../client/node/folders.ts';
import { openSite, type OpenedSite } from '../../client/node/open-site.ts';
import { parseSiteUrl, type SiteAddress } from '../../client/node/site.ts';
import { hasLoopbackStun, withPublicStun } from '../../client/node/store/public-stun.ts';
import { LullError } from '../../client/sdk/errors.ts';
import type { StoreCommand } from '../commands/store.ts';
import { untilInterrupted, stderrReporter, type CommandContext } from '../command-context.ts';

const retryMs = 2_000;

interface StoreOptions extends Omit<StoreCommand, 'kind'> {
  /** The address at which other machines reach the site at `url`. */
  readonly publicUrl?: string | undefined;
}

/** @throws LullError if the store cannot be started */
export async function runStore(
  { url, directory, quotaMiB, publicUrl }: StoreOptions,
  context: CommandContext,
): Promise<void> {
  const address = parseSiteUrl(url);
  const folder = resolve(directory ?? networkFolder('stores', address, context.env));
  const { StoreNode } = await import('../../client/node/store/store-node.ts').catch(
    (error: Error) => {
      const [reason] = error.message.split('\n');
      throw new LullError(
        'refused',
        `A store needs the packages lmdb and node-datachannel, but one of them failed to load: ${reason}`,
      );
    },
  );
  const store = new StoreNode(folder, stderrReporter(context));
  try {
    const opened = await waitForSite(address, context);
    if (opened === undefined) return;
    const mismatch = new LullError(
      'refused',
      `${address.origin} runs another version of Lull. A store must match the site's version.`,
    );
    if (opened.site.protocol !== protocolVersion) throw mismatch;
    const site = withPublicStun(opened.site, url, publicUrl ?? url);
    // A self-signed site serves only its local network.
    if (hasLoopbackStun(site) && site.fingerprint === null)
      stderrReporter(context)(
        'Other networks may not reach this store directly. Pass the site\'s public address to "lull start --public" or "lull store --url".',
      );
    const name = await store.join({ ...opened, site }, quotaMiB);
    console.log(
      `The store ${name} keeps up to ${quotaMiB} MiB for ${publicUrl ?? address.origin} in ${folder}`,
    );
    await Promise.race([untilInterrupted(context.signal), store.outdated]);
    if (!context.signal.aborted) throw mismatch;
  } finally {
    await store.close();
  }
}

/** Undefined if interrupted first. */
async function waitForSite(
  address: SiteAddress,
  context: CommandContext,
): Promise<OpenedSite | undefined> {
  const { env, signal } = context;
  let lastMessage = '';
  while (!signal.aborted) {
    try {
      return await openSite(address, env, signal);
    } catch (error) {
      if (!(error instanceof LullError)) throw error;
      if (error.message !== lastMessage && !signal.aborted)
        stderrReporter(context)(`${error.message} Waiting for the site.`);
      lastMessage = error.message;
    }
    await pause(retryMs, undefined, { signal }).catch(() => undefined);
  }
  return undefined;
}
