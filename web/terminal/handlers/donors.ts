// Implements `lull donors`: runs headless donors until interrupted.
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { findBrowser } from '../../client/node/chromium/browser.mjs';
import { donorsLocation } from '../../client/node/chromium/donors-location.ts';
import { HeadlessDonor } from '../../client/node/chromium/headless-donor.ts';
import { isSnap } from '../../client/node/chromium/snap.mjs';
import { dataFolder } from '../../client/node/folders.ts';
import { findNetworkFolder, labelFolder } from '../../client/node/network-folder.ts';
import { fetchSiteId } from '../../client/node/site-identity.ts';
import { parseSiteUrl } from '../../client/node/site.ts';
import type { DonorsCommand } from '../commands/donors.ts';
import { untilInterrupted, stderrReporter, type CommandContext } from '../command-context.ts';
import { waitForSite } from './wait-for-site.ts';

/** Fails if LMDB's binary does not load. */
const importLocks = () => import('../../client/node/chromium/donor-folders.ts');

/** @throws LullError if a donor cannot be started */
export async function runDonors(
  { count, limits, url, directory }: DonorsCommand,
  context: CommandContext,
): Promise<void> {
  const { env, signal } = context;
  const opened = await waitForSite(parseSiteUrl(url), context);
  if (opened === undefined) return;
  const { address } = opened;
  const siteId = await fetchSiteId(address);
  const root = resolve(directory ?? join(dataFolder(env), 'donors'));
  const preferred = await findNetworkFolder(root, address, siteId, (folder) =>
    importLocks()
      .then(({ hasRunningDonor }) => hasRunningDonor(folder))
      .catch(() => false),
  );
  await labelFolder(preferred, address, siteId);
  const { parent, warning } = donorsLocation(preferred, {
    isChosen: directory !== undefined,
    isSnap: isSnap(findBrowser()),
    home: homedir(),
  });
  if (warning !== undefined) stderrReporter(context)(warning);
  const locked = await importLocks()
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
      const folder = locked?.folders[donors.length];
      donors.push(await HeadlessDonor.start(address, limits, { folder, runsOthersCode: true }));
      console.log(`donor ${donors.length} of ${count}: ${donors.at(-1)!.name}`);
    }
    const shortfall = await donors[0]?.coreShortfall(limits.cores ?? 1);
    if (shortfall !== undefined) stderrReporter(context)(shortfall);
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
