// A donor that answers without computing would take nearly all of an unchecked job. So one that is
// implausibly fast gets only its share, until other donors confirm that speed. Pure.
//
// Speed is compared because such a job's results may differ from run to run. A part waits for five
// minutes at most. This protects only against a broken machine, not a modified tab.
import type { IdentityId } from '../../../../lib/ids.ts';
import { headStartItems, isImplausiblyFast } from '../../../../protocol/jobs/implausible-speed.ts';
import type { DonorTally } from '../../../../protocol/contracts/ledger.ts';

export interface SpeedFacts {
  readonly self: IdentityId;
  /** The other donors that are running the job. */
  readonly running: readonly IdentityId[];
  readonly tallies: readonly DonorTally[];
  /** The items that this group has to compute, including the decided ones. */
  readonly items: number;
  readonly itemMsMax: number;
}

function meanItemMs(donor: IdentityId, tallies: readonly DonorTally[]): number {
  const tally = tallies.find(({ identity }) => identity === donor);
  return tally === undefined || tally.succeeded === 0
    ? Infinity
    : tally.tookMs / (tally.succeeded + tally.failed);
}

/** How many more items this donor may compute for now. */
export function itemsAllowed({ self, running, tallies, items, itemMsMax }: SpeedFacts): number {
  const others = [...new Set(running)].map((donor) => meanItemMs(donor, tallies));
  if (!isImplausiblyFast(meanItemMs(self, tallies), others, itemMsMax)) return Infinity;
  const share = Math.max(headStartItems, Math.ceil(items / (others.length + 1)));
  return Math.max(0, share - tallies.find(({ identity }) => identity === self)!.succeeded);
}
