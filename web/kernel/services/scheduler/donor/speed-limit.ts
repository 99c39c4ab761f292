// A donor that answers without computing would take nearly all of an unchecked job. So one that is
// implausibly fast gets only its share, until other donors confirm that speed. Pure.
import type { IdentityId } from '../../../lib/ids.ts';
import type { DonorTally } from '../../../protocol/contracts/ledger.ts';

/** Real machines differ about tenfold. */
const implausibleRatio = 100;
/** Shorter times are mostly noise. */
const itemMsMin = 1;
/** Donors without any result count as slower only once this donor has so many. */
const headStartItems = 10;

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
    : Math.max(itemMsMin, tally.tookMs / (tally.succeeded + tally.failed));
}

/** How many more items this donor may compute for now. */
export function itemsAllowed({ self, running, tallies, items, itemMsMax }: SpeedFacts): number {
  const plausibleMs = implausibleRatio * meanItemMs(self, tallies);
  if (plausibleMs >= itemMsMax) return Infinity;
  const others = [...new Set(running)];
  const slower = others.filter((donor) => meanItemMs(donor, tallies) >= plausibleMs).length;
  // One slow machine proves nothing, and two fast liars must not vouch for each other.
  if (2 * slower <= others.length + 1) return Infinity;
  const share = Math.max(headStartItems, Math.ceil(items / (others.length + 1)));
  return Math.max(0, share - tallies.find(({ identity }) => identity === self)!.succeeded);
}
