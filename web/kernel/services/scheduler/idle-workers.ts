import type { Member } from '../../protocol/contracts/membership.ts';

/** How many of a member's workers have no part, according to its offer. */
export const idleWorkersOf = ({ status, offer }: Member): number =>
  status === 'alive' && offer !== null
    ? Math.max(0, offer.sandbox.workersAllowed - offer.sandbox.claimed)
    : 0;
