// The record of a person over several jobs of one submitter (rule 14): won slowly, and lost at once.
import type { IdentityId } from '../../lib/ids.ts';
import { agreedMin, knownPeopleMax } from '../../limits.ts';
import type { Person } from '../../protocol/votes.ts';

/** `people`: as each of the jobs knows them. Whoever was caught in one of these is not among the reliable, whatever they did in the others. */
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
