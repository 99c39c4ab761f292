import type { Member } from './contracts/membership.ts';

/** A longer round trip means that a page is busy, or wants to appear far away. */
const rttMsMax = 1_000;

/**
 * The median round trip to live members, as this tab has measured them, in ms (the shorter of the
 * middle two); 0 if none is known.
 */
export function medianRttMs(members: readonly Pick<Member, 'status' | 'rttMs'>[]): number {
  const rtts = members.flatMap(({ status, rttMs }) =>
    status === 'alive' && rttMs !== null && rttMs > 0 ? [rttMs] : [],
  );
  return Math.min(rttMsMax, rtts.toSorted((a, b) => a - b)[(rtts.length - 1) >> 1] ?? 0);
}
