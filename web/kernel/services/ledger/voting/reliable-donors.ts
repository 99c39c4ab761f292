// Derives donors' reputation across one submitter's jobs (rule 14): earned slowly, lost
// immediately.
import type { IdentityId } from '../../../../lib/ids.ts';
import { agreementsForTrustMin, knownDonorsMax } from '../../../../protocol/limits.ts';
import type { DonorRecord } from '../../../../protocol/jobs/votes.ts';

/**
 * `donors` has one entry for each donor and job. A donor convicted in any job is excluded, whatever
 * it did in the others.
 */
export function reliableDonors(donors: readonly DonorRecord[]): IdentityId[] {
  const agreed = new Map<IdentityId, number>();
  for (const person of donors)
    agreed.set(
      person.identity,
      (agreed.get(person.identity) ?? 0) + (person.convicted ? -Infinity : person.agreed),
    );
  return [...agreed]
    .filter(([, times]) => times >= agreementsForTrustMin)
    .toSorted(([a, one], [b, other]) => other - one || (a < b ? -1 : 1))
    .slice(0, knownDonorsMax)
    .map(([identity]) => identity);
}
