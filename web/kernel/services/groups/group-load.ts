// Summarises a group's load for its neighbours: spare workers, waiting parts and each member's
// state.
import {
  memberStates,
  type GroupLoad,
  type MemberState,
} from '../../../protocol/contracts/groups.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';

/** `spareWorkers` counts the workers that members allow but that are idle. */
export function groupLoadOf(
  members: readonly Pick<Member, 'status' | 'offer'>[],
  waitingParts: number,
): GroupLoad {
  let spareWorkers = 0;
  for (const { status, offer } of members) {
    if (status !== 'alive' || offer === null) continue;
    const { workersAllowed, workersRunning, claimed } = offer.sandbox;
    spareWorkers += Math.max(0, workersAllowed - Math.max(workersRunning, claimed));
  }
  return { spareWorkers, waitingParts };
}

/** Only a change in these orders of magnitude is published immediately. */
export const loadMagnitudes = ({ spareWorkers, waitingParts }: GroupLoad): readonly number[] =>
  [spareWorkers, waitingParts].map((count) => Math.floor(Math.log2(count + 1)));

/** One digit for each member. */
export const encodeMemberStates = (members: readonly Pick<Member, 'status' | 'offer'>[]): string =>
  members
    .map(({ status, offer }) =>
      memberStates.indexOf(status === 'suspect' ? 'suspect' : (offer?.state ?? 'unknown')),
    )
    .join('');

export const decodeMemberStates = (text: string): MemberState[] =>
  Array.from(text, (digit) => memberStates[Number(digit)] ?? 'unknown');
