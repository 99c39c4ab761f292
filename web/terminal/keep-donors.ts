// `lull donors`: keeps headless donors open until a signal comes.
import { Donor } from '../node/chromium/donor.ts';
import { openSite } from '../node/open-site.ts';
import { parseSiteUrl } from '../node/site.ts';
import type { DonorsCommand } from './commands/donors.ts';
import { calledOff, type Surroundings } from './surroundings.ts';

/** @throws LullError if one cannot be started */
export async function keepDonors({ count, limits, url }: DonorsCommand, { env, signal }: Surroundings): Promise<void> {
  const { address } = await openSite(parseSiteUrl(url), env, signal);
  const donors: Donor[] = [];
  try {
    while (donors.length < count && !signal.aborted) {
      donors.push(await Donor.start(address, limits));
      console.log(`donor ${donors.length} of ${count}: ${donors.at(-1)!.name}`);
    }
    if (!signal.aborted) console.log('All are donating. Ctrl-C ends them.');
    await calledOff(signal);
  } finally {
    const onWait = () => console.log('Handing over unfinished work. Another Ctrl-C ends at once.');
    await Promise.allSettled(donors.map((donor) => donor.handOver(onWait)));
    await Promise.allSettled(donors.map((donor) => donor.close()));
  }
}
