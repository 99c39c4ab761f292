// Decides who tries a failed item next. Three failures end an item (rule 6), so they must come from
// the donors most likely to succeed, and not from whoever fails fastest. Pure.
//
// Donors decide this because the fold cannot know who is online. A donor whose failures others
// compute backs off. This protects only against a broken machine: a modified tab can still write
// nine failures, just as it can write a wrong result to an unchecked job.
import type { IdentityId } from '../../../../lib/ids.ts';
import { itemAttemptsMax } from '../../../../protocol/limits.ts';
import type { DonorTally } from '../../../../protocol/contracts/ledger.ts';
import type { AbleDonor } from './able-donors.ts';

export interface RetryFacts {
  readonly self: IdentityId;
  /** Who has failed at the item. */
  readonly failedBy: readonly IdentityId[];
  readonly able: readonly AbleDonor[];
  readonly tallies: readonly DonorTally[];
}

function recordOf(
  donor: IdentityId,
  tallies: readonly DonorTally[],
): 'proven' | 'untested' | 'failing' {
  const tally = tallies.find(({ identity }) => identity === donor);
  if (tally === undefined || tally.succeeded + tally.failed === 0) return 'untested';
  return tally.succeeded > 0 && !isUnreliable(donor, tallies) ? 'proven' : 'failing';
}

/** Whether others have computed more of the donor's failed items than it has computed at all. */
export const isUnreliable = (donor: IdentityId, tallies: readonly DonorTally[]): boolean =>
  tallies.some(({ identity, succeeded, overruled }) => identity === donor && overruled > succeeded);

/** Whether this donor leaves the failed item to another. The best placed donor never does. */
export function leavesToOthers({ self, failedBy, able, tallies }: RetryFacts): boolean {
  const others = able
    .filter(({ identity }) => !failedBy.includes(identity))
    .map(({ identity, isRunning }) => ({ record: recordOf(identity, tallies), isRunning }));
  // Even a donor that is alone for now has shown that others can do better.
  if (failedBy.includes(self)) return others.length > 0 || isUnreliable(self, tallies);
  switch (recordOf(self, tallies)) {
    case 'proven':
      return false;
    case 'failing':
      return others.some(({ record }) => record !== 'failing');
    case 'untested':
      return (
        failedBy.length + 1 >= itemAttemptsMax &&
        others.some(
          ({ record, isRunning }) => record === 'proven' || (record === 'untested' && isRunning),
        )
      );
  }
}

/**
 * Whether the failed item waits for a donor that cannot compute for now. Only a donor that has shown
 * the job to work on its machine may end an item without them.
 */
export function awaitsPausedDonor(
  { self, failedBy, tallies }: RetryFacts,
  paused: readonly IdentityId[],
): boolean {
  const record = recordOf(self, tallies);
  if (record === 'proven' || (record === 'untested' && failedBy.length + 1 < itemAttemptsMax))
    return false;
  return paused.some(
    (donor) => !failedBy.includes(donor) && recordOf(donor, tallies) !== 'failing',
  );
}
