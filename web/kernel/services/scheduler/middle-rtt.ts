import type { Member } from '../../protocol/contracts/membership.ts';

/** A longer round trip means that a page is busy, or wants to appear far away. */
const rttMsMax = 1_000;

/** The median round trip to live members, as this tab has measured them, in ms (the shorter of the middle two); 0 if none is known. */
export function middleRttMs(members: readonly Pick<Member, 'status' | 'rttMs'>[]): number {
  const known = members.flatMap(({ status, rttMs }) => (status === 'alive' && rttMs !== null && rttMs > 0 ? [rttMs] : []));
  return Math.min(rttMsMax, known.toSorted((a, b) => a - b)[(known.length - 1) >> 1] ?? 0);
}
