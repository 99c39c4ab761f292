// Gives the fastest idle donors a head start on a part that has just become free, as in delay
// scheduling (Zaharia et al. 2010). Parts usually wait in the queue for longer than that, so it
// affects only a job's last parts and the copies of stragglers. Pure.
import type { PeerId } from '../../../lib/ids.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { idleWorkersOf } from '../idle-workers.ts';
import type { DonorSpeeds } from './donor-speeds.ts';

/** The most that a donor can delay a part by pretending to be fast and idle. */
export const claimDelayMsMax = 2_000;
const shareOfItemMax = 0.2;
/** Delays are rounded down to this, so that equal donors and quick items have none. */
const stepMs = 100;

/** `isBusy`: the part would wait here for a worker, so any idle donor is better placed. */
export function claimDelayMs(
  { peer: self, isBusy }: { readonly peer: PeerId; readonly isBusy: boolean },
  members: readonly Member[],
  speeds: DonorSpeeds,
): number {
  // An idle member without a result may be unable to run the job.
  const rivals = members.filter(
    (member) => member.peer !== self && idleWorkersOf(member) > 0 && speeds.isMeasured(member.peer),
  );
  const fastestMs = Math.min(...rivals.map(({ peer }) => speeds.itemMsOf(peer)));
  const ownMs = isBusy ? Infinity : speeds.itemMsOf(self);
  if (ownMs <= fastestMs) return 0;
  const longestMs = Math.min(claimDelayMsMax, shareOfItemMax * speeds.medianItemMs);
  return stepMs * Math.floor((longestMs * (1 - fastestMs / ownMs)) / stepMs);
}
