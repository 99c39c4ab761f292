// Lets a service start before its site.
import { setTimeout as pause } from 'node:timers/promises';
import { openSite, type OpenedSite } from '../../client/node/open-site.ts';
import type { SiteAddress } from '../../client/node/site.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { stderrReporter, type CommandContext } from '../command-context.ts';

const retryMs = 2_000;

/** Undefined if interrupted first. @throws LullError if the invite link has been replaced */
export async function waitForSite(
  address: SiteAddress,
  context: CommandContext,
): Promise<OpenedSite | undefined> {
  const { env, signal } = context;
  let lastMessage = '';
  while (!signal.aborted) {
    try {
      return await openSite(address, env, signal);
    } catch (error) {
      if (!(error instanceof LullError) || error.code !== 'unreachable') throw error;
      if (error.message !== lastMessage && !signal.aborted)
        stderrReporter(context)(`${error.message} Waiting for the site.`);
      lastMessage = error.message;
    }
    await pause(retryMs, undefined, { signal }).catch(() => undefined);
  }
  return undefined;
}
