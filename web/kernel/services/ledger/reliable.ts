// Derives donors' reputation across one submitter's jobs (rule 14): earned slowly, lost immediately.
import type { IdentityId } from '../../lib/ids.ts';
import { agreedMin, knownPeopleMax } from '../../limits.ts';
import type { Person } from '../../protocol/votes.ts';

/** `people` has one entry for each donor and job. A donor caught in any job is excluded, whatever it did in the others. */
export function reliableIn(people: readonly Person[]): IdentityId[] {
  const agreed = new Map<IdentityId, number>();
  for (const person of people)
    agreed.set(person.identity, (agreed.get(person.identity) ?? 0) + (person.caught ? -Infinity : person.agreed));
  return [...agreed]
    .filter(([, times]) => times >= agreedMin)
    .toSorted(([a, one], [b, other]) => other - one || (a < b ? -1 : 1))
    .slice(0, knownPeopleMax)
    .map(([identity]) => identity);
}
