// Orders job offers so that submitters share the network equally, however many jobs each has. Pure.
import { rankByRendezvous } from '../../lib/distributed/rendezvous-hashing.ts';
import type { JobOffer } from '../../protocol/contracts/shards.ts';

/**
 * Every submitter's first job, then every second one, and so on. `seed` orders the submitters;
 * their jobs go by priority, then by age.
 */
export function inFairOrder<T extends JobOffer>(offers: readonly T[], seed: string): T[] {
  const sorted = offers.toSorted(
    (a, b) => b.priority - a.priority || a.createdAt - b.createdAt || (a.job < b.job ? -1 : 1),
  );
  return rankByRendezvous(seed, [...new Set(offers.map(({ submitter }) => submitter))])
    .flatMap((submitter) =>
      sorted
        .filter((offer) => offer.submitter === submitter)
        .map((offer, turn) => ({ offer, turn })),
    )
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ offer }) => offer);
}
