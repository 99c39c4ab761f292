// Implements `lull donors`: runs headless donors until interrupted.
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { findBrowser } from '../../client/node/chromium/browser.mjs';
import { donorsLocation } from '../../client/node/chromium/donors-location.ts';
import { HeadlessDonor } from '../../client/node/chromium/headless-donor.ts';
import { isSnap } from '../../client/node/chromium/snap.mjs';
import { networkFolder, networkName } from '../../client/node/folders.ts';
import { openSite } from '../../client/node/open-site.ts';
import { parseSiteUrl } from '../../client/node/site.ts';
import type { DonorsCommand } from '../commands/donors.ts';
import { untilInterrupted, stderrReporter, type CommandContext } from '../command-context.ts';

/** @throws LullError if a donor cannot be started */
export async function runDonors(
  { count, limits, url, directory }: DonorsCommand,
  context: CommandContext,
): Promise<void> {
  const { env, signal } = context;
  const { address } = await openSite(parseSiteUrl(url), env, signal);
  const preferred =
    directory === undefined
      ? networkFolder('donors', address, env)
      : resolve(directory, networkName(address));
  const { parent, warning } = donorsLocation(preferred, {
    isChosen: directory !== undefined,
    isSnap: isSnap(findBrowser()),
    home: homedir(),
  });
  if (warning !== undefined) stderrReporter(context)(warning);
  const locked = await import('../../client/node/chromium/donor-folders.ts')
    .then(({ lockDonorFolders }) => lockDonorFolders(parent, count))
    .catch((error: Error) => {
      const [reason] = error.message.split('\n');
      stderrReporter(context)(
        `Cannot use ${parent}: ${reason}. Results that only these donors hold will be lost when they stop; see --directory.`,
      );
      return undefined;
    });
  const donors: HeadlessDonor[] = [];
  try {
    while (donors.length < count && !signal.aborted) {
      donors.push(await HeadlessDonor.start(address, limits, locked?.folders[donors.length]));
      console.log(`donor ${donors.length} of ${count}: ${donors.at(-1)!.name}`);
    }
    if (!signal.aborted) console.log('All are donating. Press Ctrl-C to stop.');
    await untilInterrupted(signal);
    if (locked !== undefined)
      stderrReporter(context)(
        `The donors' data stays in ${parent}, and is served again at their next start.`,
      );
  } finally {
    const onWait = () =>
      console.log('Handing over unfinished work. Press Ctrl-C again to exit immediately.');
    await Promise.allSettled(donors.map((donor) => donor.handOver(onWait)));
    await Promise.allSettled(donors.map((donor) => donor.close()));
    locked?.unlock();
  }
}
